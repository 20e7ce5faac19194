import { userInfo } from 'node:os';
import { createInterface } from 'node:readline';
import { buffer } from 'node:stream/consumers';
import { visible } from './table.js';
import { type InteractiveTerminal } from './terminal.js';

let isProgressShown = false;
let isOutputClosed = false;
process.stdout.once('error', () => (isOutputClosed = true));

/** The terminal, the environment and the clock of this process. */
export const processTerminal: InteractiveTerminal = {
  print: (line) => writeLine(process.stdout, line),
  printDocument(text) {
    const shown = process.stdout.isTTY ? text.replace(/[^\t\r\n]+|\r(?!\n|$)/g, visible) : text;
    process.stdout.write(`${shown}\n`);
  },
  tell: (line) => writeLine(process.stderr, line),
  get isOutputClosed() {
    return isOutputClosed;
  },
  environment: process.env,
  get userName() {
    try {
      return userInfo().username;
    } catch {
      // In a container the user may not have a name.
      return process.env['USER'] ?? 'unknown';
    }
  },
  wait: (milliseconds) => new Promise((resolve) => void setTimeout(resolve, milliseconds)),
  interruption: () => new Promise((resolve) => void process.once('SIGINT', () => resolve(true))),
  now: () => performance.now(),
  wallClock: { now: () => Date.now(), offsetMsAt: (at) => -new Date(at).getTimezoneOffset() * 60_000 },
  isOutputTerminal: process.stdout.isTTY,
  get isInputTerminal() {
    return process.stdin.isTTY;
  },
  write: (bytes) => void process.stdout.write(bytes),
  readInput: () => buffer(process.stdin),
  askSecret,
  showProgress: process.stderr.isTTY ? showProgress : undefined,
};

function writeLine(stream: NodeJS.WriteStream, line: string): void {
  if (isProgressShown) showProgress('');
  stream.write(`${visible(line)}\n`);
}

/** Truncates the line, because one that wraps cannot be replaced. */
function showProgress(line: string): void {
  const width = process.stderr.columns || Infinity;
  process.stderr.write(`\r${visible(line).slice(0, width - 1)}\u001b[K`);
  isProgressShown = line !== '';
}

function askSecret(prompt: string): Promise<string> {
  // Without an output stream, readline edits the line but does not echo it.
  const reader = createInterface({ input: process.stdin, terminal: true });
  process.stderr.write(visible(prompt));
  return new Promise((resolve, reject) => {
    reader.once('line', (line) => {
      resolve(line);
      reader.close();
    });
    // Ctrl+C and Ctrl+D also close the reader.
    reader.once('close', () => {
      process.stderr.write('\n');
      reject(new Error('no password was entered; nothing was changed'));
    });
  });
}
