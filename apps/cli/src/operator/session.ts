import {
  type CallOptions,
  type ClientOptions,
  type ClientWarning,
  type ConclaveClient,
} from '@conclave/client';
import { type ConnectionUrl } from '@conclave/config-model';
import { unusedUrlError } from '../connection/connection-url.js';
import { type Context } from '../connection/context-file.js';
import { contextTls, storeEndpoints } from '../connection/context.js';
import { readCredentials } from '../connection/credentials.js';
import { type SharedFlags, wantsJson } from '../connection/options.js';
import { readTls, type TlsMaterial } from '../connection/tls.js';
import { UsageError } from '../exit-codes.js';
import { type InteractiveTerminal } from '../terminal.js';
import { parseList } from './arguments.js';
import { describeFailure, isSdkError, mayBeOutage } from './failures.js';
import { type Departure, findDeparture, findOutage } from './outage.js';

export interface OperatorFlags extends SharedFlags {
  readonly endpoints?: string;
  /** In milliseconds. */
  readonly commandTimeout?: number;
  readonly dialTimeout?: number;
}

const requestTimeoutMs = 10_000;
const maintenanceTimeoutMs = 600_000;
const grpcUnauthenticated = 16;
const storeCredentials =
  'this command connects to the store, and your session works only at the config center; pass --user NAME for a password user, or set CONCLAVE_TOKEN to an app token';

/** One run of a command, with its client and its output. */
export class OperatorSession {
  readonly isJson: boolean;
  readonly timeoutMs: number;
  /** Why the members denied the connection. */
  private denial: Error | undefined;

  private constructor(
    readonly terminal: InteractiveTerminal,
    readonly client: ConclaveClient,
    readonly endpoints: readonly string[],
    private readonly flags: OperatorFlags,
    private readonly tls: TlsMaterial | undefined,
    private readonly hasOnlySession: boolean,
    isInstance: boolean,
  ) {
    this.isJson = wantsJson(flags);
    this.timeoutMs = flags.commandTimeout ?? requestTimeoutMs;
    // An application keeps connecting until the first administrator exists. A command fails at once.
    if (isInstance) return;
    client.connection$.subscribe((state) => {
      const error = state.kind === 'connecting' ? state.lastError : undefined;
      if (error === undefined || !('code' in error) || error.code !== grpcUnauthenticated) return;
      this.denial = error;
      void client.close();
    });
  }

  /** Does not connect yet. @throws UsageError, InvalidArgumentError */
  static async open(
    terminal: InteractiveTerminal,
    flags: OperatorFlags,
    options: Partial<ClientOptions> = {},
    url?: ConnectionUrl,
    context?: Context,
  ): Promise<OperatorSession> {
    const { environment } = terminal;
    const endpoints =
      (context && storeEndpoints(context)) ??
      url?.endpoints ??
      parseList(flags.endpoints ?? (environment['CONCLAVE_ENDPOINTS'] || '127.0.0.1:2379'));
    if (endpoints.length === 0) throw new UsageError('--endpoints is empty; pass HOST:PORT[,HOST:PORT…]');
    if (environment['CONCLAVE_URL'] && !(url ?? flags.endpoints ?? environment['CONCLAVE_ENDPOINTS']))
      throw unusedUrlError();
    const tls = await (context === undefined
      ? readTls(flags, environment, endpoints, url?.ca)
      : contextTls(context, endpoints, environment, flags));
    const user = await readCredentials(flags, terminal, url?.token);
    // Help and usage errors do not wait for the SDK to load.
    const { createClient, grpcTransport } = await import('@conclave/client');
    const origin =
      endpoints === url?.endpoints ? { [(await import('@conclave/client/internal')).fromUrl]: true } : {};
    const client = createClient({
      ...options,
      ...origin,
      endpoints,
      requestTimeout: flags.commandTimeout ?? requestTimeoutMs,
      auth: user === undefined ? 'none' : { username: user.name, password: user.password },
      ...(flags.dialTimeout === undefined ? {} : { dialTimeout: flags.dialTimeout }),
      ...(tls === undefined ? {} : { tls }),
      // The SDK's own User-Agent has a random ID, which would add a row to the client list for every command.
      transport: (endpoint, options) => grpcTransport(endpoint, { ...options, userAgent: 'conclave-cli' }),
      onWarning: options.onWarning ?? ((warning) => reportWarning(terminal, warning)),
    });
    const isInstance = options.config?.report === true;
    const hasOnlySession = context?.session !== undefined && user === undefined;
    // An instance reports its own failures, and may start from its cache.
    if (isInstance && hasOnlySession && tls?.cert === undefined)
      terminal.tell(`warning: ${storeCredentials}`);
    return new OperatorSession(terminal, client, endpoints, flags, tls, hasOnlySession, isInstance);
  }

  /** Options for a request whose duration grows with the size of the store. */
  get maintenance(): CallOptions {
    return { timeoutMs: this.flags.commandTimeout ?? maintenanceTimeoutMs };
  }

  /** Describes a failure. After a timeout, it requests the cause from the members. */
  async explain(error: unknown, endpoints = this.endpoints, others: readonly string[] = []): Promise<string> {
    if (this.denial !== undefined) return this.denial.message;
    if (this.hasOnlySession && isSdkError(error) && error.reason === 'UserEmpty')
      return `authentication required: ${storeCredentials}`;
    return describeFailure(error, mayBeOutage(error) ? await this.outageOf(endpoints, others) : undefined);
  }

  /** See {@link findOutage}. */
  outageOf(endpoints: readonly string[], others: readonly string[]): Promise<string | undefined> {
    return findOutage(
      endpoints,
      this.tls,
      others.filter((other) => !endpoints.includes(other)),
    );
  }

  /** See {@link findDeparture}. */
  departureOf(endpoint: string): Promise<Departure | undefined> {
    return findDeparture(endpoint, this.tls);
  }

  /** Prints the lines, or the result as one line of JSON. 64-bit integers become strings. */
  show(result: unknown, lines: readonly string[]): void {
    if (this.isJson) this.terminal.print(JSON.stringify(result, bigintAsString));
    else for (const line of lines) this.terminal.print(line);
  }
}

function reportWarning(terminal: InteractiveTerminal, { code, message }: ClientWarning): void {
  // A TLS failure is reported as the command's error, and credentials may be set before `auth enable`.
  if (code !== 'tls-failed' && code !== 'auth-not-enabled') terminal.tell(`warning: ${message}`);
}

function bigintAsString(_key: string, value: unknown): unknown {
  return typeof value === 'bigint' ? value.toString() : value;
}
