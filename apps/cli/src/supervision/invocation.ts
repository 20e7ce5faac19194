import { type Command } from 'commander';
import { lockExitCodes } from '../exit-codes.js';
import { type Terminal } from '../terminal.js';
import { type Launch } from './messages.js';

/** The words after the first `--`. Undefined if the command line has none. */
export function wordsAfterSeparator(program: Command): readonly string[] | undefined {
  const { rawArgs } = program as Command & { readonly rawArgs: readonly string[] };
  return rawArgs.includes('--') ? rawArgs.slice(rawArgs.indexOf('--') + 1) : undefined;
}

/** Explains a failed `exec`, and returns the exit code that a shell would use. */
export function reportNotExecuted(terminal: Terminal, [file]: Launch['command'], code: string): number {
  if (code === 'ENOENT') {
    terminal.tell(
      `cannot run '${file}': command or its interpreter not found; check PATH, and use sh -c '…' for shell syntax`,
    );
    return lockExitCodes.notFound;
  }
  terminal.tell(`cannot run '${file}' (${code}); check that it is an executable file`);
  return lockExitCodes.notExecutable;
}
