import { documentBytesMax, editTooLarge } from '../limits.js';

interface Splice {
  readonly start: number;
  readonly end: number;
  readonly text: string;
}

/** The line ending that new lines of a document get. */
function lineEndingOf(text: string): string {
  return ['\r\n', '\n', '\r'].find((ending) => text.includes(ending)) ?? '\n';
}

/** A document's text with pending replacements. All offsets refer to the original text. */
export class SourceText {
  private readonly splices: Splice[] = [];
  private readonly lineStarts = [0];
  private readonly eol: string;
  private indentedLength = 0;

  constructor(readonly text: string) {
    this.eol = lineEndingOf(text);
    for (const match of text.matchAll(/\r\n?|\n/g)) this.lineStarts.push(match.index + match[0].length);
  }

  /** Line feeds in `text` become the document's line ending. */
  replace(start: number, end: number, text = ''): void {
    this.splices.push({ start, end, text: text.replaceAll('\n', this.eol) });
  }

  /** Insertions at the same offset keep their order. */
  insert(offset: number, text: string): void {
    this.replace(offset, offset, text);
  }

  /** Inserts complete lines after the line that contains the offset. */
  insertLinesAfter(offset: number, lines: string): void {
    this.insert(this.nextLineStart(offset), `${lines}\n`);
  }

  removeLines(start: number, end: number): void {
    this.replace(this.lineStart(start), this.nextLineStart(end));
  }

  /** Indents all lines of a new value. @throws LimitError before indentation multiplies a large edit. */
  indented(text: string, indent: string): string {
    const lines = text.split('\n');
    this.indentedLength += text.length + lines.length * indent.length;
    if (this.indentedLength > documentBytesMax) throw editTooLarge();
    return indent + lines.join(`\n${indent}`);
  }

  lineStart(offset: number): number {
    return this.lineStarts[this.lineOf(offset)]!;
  }

  /** The indentation of the line that contains the offset. */
  indentAt(offset: number): string {
    return this.match(/[ \t]*/y, this.lineStart(offset)) ?? '';
  }

  isFirstInLine(offset: number): boolean {
    return this.spacesBefore(offset) === this.lineStart(offset);
  }

  /** The start of the spaces and tabs that precede the offset. */
  spacesBefore(offset: number): number {
    let at = offset;
    while (this.text[at - 1] === ' ' || this.text[at - 1] === '\t') at -= 1;
    return at;
  }

  /** @param pattern must be sticky. */
  match(pattern: RegExp, offset: number): string | undefined {
    pattern.lastIndex = offset;
    return pattern.exec(this.text)?.[0];
  }

  /** The text with all replacements. Removals may overlap. */
  edited(): string {
    const parts: string[] = [];
    let at = 0;
    let isLineOpen = false;
    const append = (part: string): void => {
      parts.push(part);
      if (part !== '') isLineOpen = !endsLine(part);
    };
    for (const { start, end, text } of this.splices.sort((a, b) => a.start - b.start || a.end - b.end)) {
      append(this.text.slice(at, start));
      // The last line may have no line ending yet.
      if (start === this.text.length && isLineOpen && endsLine(text)) append(this.eol);
      append(text);
      at = Math.max(at, end);
    }
    return parts.join('') + this.text.slice(at);
  }

  private nextLineStart(offset: number): number {
    return this.lineStarts[this.lineOf(offset) + 1] ?? this.text.length;
  }

  private lineOf(offset: number): number {
    let [low, high] = [0, this.lineStarts.length];
    while (high - low > 1) {
      const middle = (low + high) >> 1;
      if (this.lineStarts[middle]! <= offset) low = middle;
      else high = middle;
    }
    return low;
  }
}

function endsLine(text: string): boolean {
  return text.endsWith('\n') || text.endsWith('\r');
}
