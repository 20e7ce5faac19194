import { userInfo } from 'node:os';
import { visible } from './table.js';
import { type Terminal } from './terminal.js';

let isOutputClosed = false;
process.stdout.once('error', () => (isOutputClosed = true));

/** The terminal, the environment and the clock of this process. */
export const processTerminal: Terminal = {
  print: (line) => void process.stdout.write(`${visible(line)}\n`),
  printDocument(text) {
    const shown = process.stdout.isTTY ? text.replace(/[^\t\r\n]+|\r(?!\n|$)/g, visible) : text;
    process.stdout.write(`${shown}\n`);
  },
  tell: (line) => void process.stderr.write(`${visible(line)}\n`),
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
};
