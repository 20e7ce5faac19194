import { type ClientOptions } from '@conclave/client';
import { type ConnectionUrl } from '@conclave/config-model';
import { type Command } from 'commander';
import { type Terminal } from '../terminal.js';
import { type OperatorSession } from './session.js';

/**
 * Adds a subcommand. `run` receives a session, the command's arguments and its options, and may return an exit
 * code. `clientOptions` is called first, and adds options to the session's client. A command that has it acts for
 * an app, so it also connects with `CONCLAVE_URL`.
 */
export type DefineCommand = <Arguments extends readonly unknown[]>(
  parent: Command,
  usage: string,
  description: string,
  run: (session: OperatorSession, ...given: Arguments) => Promise<number | void>,
  clientOptions?: (
    terminal: Terminal,
    url: ConnectionUrl | undefined,
  ) => Partial<ClientOptions> | Promise<Partial<ClientOptions>>,
) => Command;
