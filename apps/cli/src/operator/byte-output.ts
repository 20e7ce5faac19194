import { isUtf8 } from 'node:buffer';
import { visible } from '../table.js';
import { type InteractiveTerminal } from '../terminal.js';

const newline = Buffer.from('\n');

/** Decodes UTF-8, and writes each invalid byte as `\xNN`. Control characters are not escaped yet. */
export function textOf(bytes: Uint8Array): string {
  const buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
  if (isUtf8(buffer)) return buffer.toString();
  let text = '';
  for (let at = 0; at < buffer.length;) {
    const length = [1, 2, 3, 4].find((size) => isUtf8(buffer.subarray(at, at + size)));
    text +=
      length === undefined
        ? `\\x${buffer.toString('hex', at, at + 1)}`
        : buffer.toString('utf8', at, at + length);
    at += length ?? 1;
  }
  return text;
}

/** A JSON field for bytes: `name` if they are valid UTF-8, otherwise `nameBase64`. */
export function jsonField(name: string, bytes: Uint8Array): Record<string, string> {
  const buffer = Buffer.from(bytes);
  return isUtf8(buffer) ? { [name]: buffer.toString() } : { [`${name}Base64`]: buffer.toString('base64') };
}

/** Prints keys and values, each followed by a newline: unchanged into a pipe, and escaped in a terminal. */
export class BytePrinter {
  constructor(
    private readonly terminal: InteractiveTerminal,
    private readonly isHex = false,
  ) {}

  key(bytes: Uint8Array): void {
    this.line(bytes, visible);
  }

  /** Unlike a key, a value keeps its line breaks and tabs in a terminal. */
  value(bytes: Uint8Array): void {
    this.line(bytes, (text) => text.replace(/[^\t\r\n]+|\r(?!\n)/g, visible));
  }

  /** Adds no newline in a pipe, so that a file receives exactly the stored bytes. */
  soleValue(bytes: Uint8Array): void {
    if (this.isHex || this.terminal.isOutputTerminal) this.value(bytes);
    else this.terminal.write(bytes);
  }

  private line(bytes: Uint8Array, escape: (text: string) => string): void {
    const { terminal } = this;
    if (this.isHex) terminal.print(Buffer.from(bytes).toString('hex').replace(/../g, '\\x$&'));
    else if (terminal.isOutputTerminal) terminal.write(Buffer.from(`${escape(textOf(bytes))}\n`));
    else terminal.write(Buffer.concat([bytes, newline]));
  }
}
