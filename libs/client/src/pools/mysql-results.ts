import { errorMonitor, type EventEmitter } from 'node:events';
import { checkPrivateParts, missingMembers } from '../base/private-parts.js';
import {
  dataErrorStates,
  driverFailure,
  type OnResult,
  queriesNotCounted,
  type QueryError,
  transactionControl,
} from './pool-driver.js';

interface ServerError {
  readonly errno: number;
  readonly code?: string;
  readonly sqlState?: string;
}

interface Packet {
  isError(): boolean;
  asError(encoding: string): ServerError;
}

interface Command extends EventEmitter {
  readonly sql?: string | undefined;
  /** The application's callback. A stream has none. */
  onResult?: ((error: unknown, ...rest: unknown[]) => unknown) | undefined;
  /** Handles a packet of the response, and returns true after the last one. */
  execute: (packet: Packet | undefined, ...rest: unknown[]) => boolean;
}

/** The part of a `mysql2` connection through which every query, stream and prepared statement passes. */
export interface CommandQueue {
  addCommand: (command: Command) => unknown;
}

const deniedErrors = [1044, 1045, 1142, 1143, 1227, 1370, 1820];
/** A database, column, table or function does not exist. */
const missingErrors = [1046, 1049, 1054, 1146, 1305];
const readOnlyErrors = [1290, 1792, 1836];
const loginErrors: ReadonlySet<number> = new Set([...deniedErrors, ...missingErrors, ...readOnlyErrors]);
/** Those whose SQLSTATE does not show it: a changed or locked row, an unusable or missing value, a signal and a check. */
const otherDataErrors: readonly number[] = [1020, 1205, 3572, 1265, 1364, 1366, 1644, 3819];

type OnError = (error: unknown) => void;

/** It adds no callback or error listener, because that would change how the driver delivers a result. */
export function observeCommands(connection: CommandQueue & EventEmitter, onResult: OnResult): void {
  if (!hasMembers(connection, 'addCommand')) return;
  /** The unfinished queries without a callback. The driver reports a lost socket only to their connection. */
  const streams = new Set<OnError>();
  connection.on(errorMonitor, (error: unknown) => {
    for (const onError of streams) onError(error);
  });
  const observed = new WeakSet<Command>();
  const observing =
    (add: CommandQueue['addCommand']): CommandQueue['addCommand'] =>
    (command) => {
      // Another library's wrapper passes the command through both methods.
      if (!observed.has(command) && hasMembers(command, 'execute'))
        observeCommand(command, streams, onResult);
      observed.add(command);
      return add.call(connection, command);
    };
  let addCommand = observing(connection.addCommand);
  // A connection that closes assigns itself another method, which fails every command.
  Object.defineProperty(connection, 'addCommand', {
    configurable: true,
    get: () => addCommand,
    set: (replacement: CommandQueue['addCommand']) => (addCommand = observing(replacement)),
  });
}

/** Only the first result counts, because the server still responds after the driver's timeout. */
function observeCommand(command: Command, streams: Set<OnError>, onResult: OnResult): void {
  let isCounted = false;
  const count: OnResult = (error) => {
    if (!isCounted) onResult(error);
    isCounted = true;
  };
  const onError: OnError = (error) => {
    streams.delete(onError);
    // Only the server's errors have a SQLSTATE, and those are counted from their packets.
    if (!('sqlState' in Object(error))) count(driverFailure(error));
  };
  const { execute, onResult: callback } = command;
  command.execute = (packet, ...rest) => {
    if (packet && !canRead(packet)) return execute.call(command, packet, ...rest);
    const isError = packet?.isError() === true;
    const isDone = execute.call(command, packet, ...rest);
    if (isDone) streams.delete(onError);
    if (isError) count(queryErrorOf(packet.asError('utf8')));
    else if (isDone && packet !== undefined && isWork(command)) count(undefined);
    return isDone;
  };
  // If a statement cannot be prepared, its execution gets the same error.
  if (!('sql' in command)) return;
  if (callback) {
    command.onResult = (error, ...rest) => {
      if (error) onError(error);
      return callback.call(command, error, ...rest);
    };
  } else {
    streams.add(onError);
    command.on(errorMonitor, onError);
  }
}

function queryErrorOf({ errno, code = String(errno), sqlState = '' }: ServerError): QueryError {
  if (loginErrors.has(errno)) return { code, cause: 'login' };
  return {
    code,
    cause: dataErrorStates.test(sqlState) || otherDataErrors.includes(errno) ? 'data' : 'other',
  };
}

/** The execution of a prepared statement has the member `sql`, but no text in it. */
function isWork(command: Command): boolean {
  return 'sql' in command && !transactionControl.test(command.sql ?? '');
}

/** It runs for each row, so a packet that has both members causes no allocation. */
function canRead(packet: Partial<Packet>): boolean {
  return (
    (packet.isError !== undefined && packet.asError !== undefined) || hasMembers(packet, 'isError', 'asError')
  );
}

function hasMembers(subject: object, ...names: readonly string[]): boolean {
  return checkPrivateParts('mysql2', missingMembers(subject, ...names), queriesNotCounted);
}
