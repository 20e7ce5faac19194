import { type Command } from 'commander';
import { type OperatorSession } from './session.js';

/**
 * Adds a subcommand. `run` receives a session, the command's arguments and its options, and may return an exit
 * code.
 */
export type DefineCommand = <Arguments extends readonly unknown[]>(
  parent: Command,
  usage: string,
  description: string,
  run: (session: OperatorSession, ...given: Arguments) => Promise<number | void>,
) => Command;
