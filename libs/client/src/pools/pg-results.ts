import { type EventEmitter } from 'node:events';
import { checkPrivateParts, missingMembers } from '../base/private-parts.js';
import {
  dataErrorStates,
  driverFailure,
  type OnResult,
  queriesNotCounted,
  type QueryError,
  transactionControl,
} from './pool-driver.js';

/** The part of a `pg` client that shows the results of its queries. */
export interface ObservedClient {
  /** Emits the server's messages. The client of `pg-native` has none. */
  readonly connection?: EventEmitter;
  /** True while it runs no query. */
  readonly readyForQuery?: boolean;
}

type Method = (this: unknown, ...args: unknown[]) => unknown;
type OnError = (error: unknown) => void;

/** A cursor, a stream or a `pg.Query`. */
interface Submittable {
  readonly submit: unknown;
  handleError: Method;
}

/**
 * The SQLSTATE classes of a rejected login and of a missing database or schema; then a read-only server, a denied
 * permission, and a missing table, column or function.
 */
const loginErrors = /^(?:28...|3D...|3F...|25006|42501|42P01|42703|42883)$/;
/** A statement after an error in its transaction, a row that is locked, and an exception that a trigger raises. */
const otherDataErrors: readonly string[] = ['25P02', '55P03', 'P0001'];

export function observeQueries(client: ObservedClient, onResult: OnResult): void {
  if (!('native' in client)) checkPrivateParts('pg', missingMembers(client, 'connection'), queriesNotCounted);
  const { connection } = client;
  if (connection === undefined) return;
  /** The server continues a query after the driver's timeout, but the application never gets its result. */
  let isAbandoned = false;
  connection.on('readyForQuery', () => (isAbandoned = false));
  connection.on('commandComplete', ({ text = '' }: { readonly text?: string }) => {
    if (!isAbandoned && !transactionControl.test(text)) onResult(undefined);
  });
  connection.on('errorMessage', ({ code = '' }: { readonly code?: string }) => {
    // The server also sends an error when it closes an idle connection.
    if (!isAbandoned && client.readyForQuery !== true) onResult({ code, cause: causeOf(code) });
  });
  observeErrors(client, (error) => {
    // Only the server's errors have a severity, and those are counted above.
    if ('severity' in Object(error)) return;
    const isTimeout = (error as Partial<Error>).message === 'Query read timeout';
    isAbandoned ||= isTimeout && client.readyForQuery !== true;
    onResult(driverFailure(error, isTimeout ? 'QUERY_TIMEOUT' : undefined));
  });
}

function causeOf(code: string): QueryError['cause'] {
  if (loginErrors.test(code)) return 'login';
  return dataErrorStates.test(code) || otherDataErrors.includes(code) ? 'data' : 'other';
}

/** It wraps `query`, because `pg` emits no event for a timeout, or for a query on a broken connection. */
function observeErrors(client: object, onError: OnError): void {
  const prototype = Object.getPrototypeOf(client) as { readonly query: Method };
  const own = Object.getOwnPropertyDescriptor(client, 'query')?.value as Method | undefined;
  const query: Method = function (...args) {
    // Instrumentation can replace the method of the class at any time.
    const run = own ?? prototype.query;
    const [first] = args;
    if (isSubmittable(first)) {
      observeSubmittable(first, onError);
      return run.apply(this, args);
    }
    const observed = args.map((arg) => (typeof arg === 'function' ? observing(arg as Method, onError) : arg));
    const result = run.apply(this, observed) as Promise<unknown> | undefined;
    // The application gets the derived promise, so an error that it ignores is still an unhandled rejection.
    return result?.catch((error: unknown) => {
      onError(error);
      throw error;
    });
  };
  Object.assign(client, { query });
}

function isSubmittable(query: unknown): query is Submittable {
  return typeof (query as Partial<Submittable> | null | undefined)?.submit === 'function';
}

/** A query that has timed out gets another error when its connection closes. */
function observeSubmittable(query: Submittable, onError: OnError): void {
  const { handleError } = query;
  query.handleError = observing(handleError, (error) => {
    query.handleError = handleError;
    onError(error);
  });
}

function observing(callback: Method, onError: OnError): Method {
  return function (error, ...rest) {
    if (error) onError(error);
    return callback.call(this, error, ...rest);
  };
}
