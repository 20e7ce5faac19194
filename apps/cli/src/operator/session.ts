import type { CallOptions, ClientWarning, ConclaveClient } from '@conclave/client';
import { readCredentials } from '../connection/credentials.js';
import { type SharedFlags, wantsJson } from '../connection/options.js';
import { readTls } from '../connection/tls.js';
import { UsageError } from '../exit-codes.js';
import { type InteractiveTerminal } from '../terminal.js';
import { parseList } from './arguments.js';

export interface OperatorFlags extends SharedFlags {
  readonly endpoints?: string;
  /** In milliseconds. */
  readonly commandTimeout?: number;
  readonly dialTimeout?: number;
}

const requestTimeoutMs = 10_000;
const maintenanceTimeoutMs = 600_000;

/** One run of a command, with its client and its output. */
export class OperatorSession {
  readonly isJson: boolean;
  readonly timeoutMs: number;

  private constructor(
    readonly terminal: InteractiveTerminal,
    readonly client: ConclaveClient,
    readonly endpoints: readonly string[],
    private readonly flags: OperatorFlags,
  ) {
    this.isJson = wantsJson(flags);
    this.timeoutMs = flags.commandTimeout ?? requestTimeoutMs;
  }

  /** Does not connect yet. @throws UsageError, InvalidArgumentError */
  static async open(terminal: InteractiveTerminal, flags: OperatorFlags): Promise<OperatorSession> {
    const { environment } = terminal;
    const endpoints = parseList(flags.endpoints ?? (environment['CONCLAVE_ENDPOINTS'] || '127.0.0.1:2379'));
    if (endpoints.length === 0) throw new UsageError('--endpoints is empty; pass HOST:PORT[,HOST:PORT…]');
    const tls = await readTls(flags, environment, endpoints);
    const user = await readCredentials(flags, terminal);
    // Help and usage errors do not wait for the SDK to load.
    const { createClient } = await import('@conclave/client');
    const client = createClient({
      endpoints,
      requestTimeout: flags.commandTimeout ?? requestTimeoutMs,
      auth: user === undefined ? 'none' : { username: user.name, password: user.password },
      ...(flags.dialTimeout === undefined ? {} : { dialTimeout: flags.dialTimeout }),
      ...(tls === undefined ? {} : { tls }),
      onWarning: (warning) => reportWarning(terminal, warning),
    });
    return new OperatorSession(terminal, client, endpoints, flags);
  }

  /** Options for a request whose duration grows with the size of the store. */
  get maintenance(): CallOptions {
    return { timeoutMs: this.flags.commandTimeout ?? maintenanceTimeoutMs };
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
