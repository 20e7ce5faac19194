import { checkPrivateParts, missingMembers } from '../base/private-parts.js';
import {
  dataErrorStates,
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

interface Command {
  readonly sql?: string | undefined;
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

/** It reads the packets, because an added callback or error listener would change how the driver delivers a result. */
export function observeCommands(connection: CommandQueue, onResult: OnResult): void {
  if (!hasMembers(connection, 'addCommand')) return;
  const { addCommand } = connection;
  connection.addCommand = (command) => {
    if (!hasMembers(command, 'execute')) return addCommand.call(connection, command);
    const { execute } = command;
    command.execute = (packet, ...rest) => {
      if (packet && !canRead(packet)) return execute.call(command, packet, ...rest);
      const isError = packet?.isError() === true;
      const isDone = execute.call(command, packet, ...rest);
      if (isError) onResult(queryErrorOf(packet.asError('utf8')));
      else if (isDone && packet !== undefined && isWork(command)) onResult(undefined);
      return isDone;
    };
    return addCommand.call(connection, command);
  };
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
