import { type CenterClient, CenterError } from '@conclave/center-api';
import { CenterConnection } from '../../connection/center-connection.js';
import { unusedUrlError } from '../../connection/connection-url.js';
import { type Context } from '../../connection/context-file.js';
import { addressVariable, contextTls, withStorePort } from '../../connection/context.js';
import { readCredentials, type UserCredentials } from '../../connection/credentials.js';
import { type SharedFlags, wantsJson } from '../../connection/options.js';
import { readTls, type TlsMaterial } from '../../connection/tls.js';
import { UsageError } from '../../exit-codes.js';
import { parseList } from '../../operator/arguments.js';
import { type InteractiveTerminal } from '../../terminal.js';
import { errorLines } from './failures.js';
import { requestUrl } from './open-requests.js';

const defaultAddress = '127.0.0.1:2379';

/** The flags of every `conclave config` command. */
export interface ConfigFlags extends SharedFlags {
  readonly env: string;
  /** True unless `--env` or CONCLAVE_ENV names the environment. */
  readonly isDefaultEnv?: boolean;
  /** Comma-separated addresses of config centers. */
  readonly center?: string;
  readonly endpoints?: string;
  readonly author?: string;
}

/** One run of a command, with its center, its author and its output. */
export class ConfigSession {
  readonly env: string;
  readonly center: CenterClient;
  readonly credentials: UserCredentials | undefined;
  readonly urls: readonly string[];
  readonly tls: TlsMaterial | undefined;
  private environmentNotice: string | undefined;

  private constructor(
    readonly terminal: InteractiveTerminal,
    private readonly flags: ConfigFlags,
    private readonly connection: CenterConnection,
    private readonly context: Context | undefined,
  ) {
    this.env = flags.env;
    this.center = connection.client;
    ({ user: this.credentials, urls: this.urls, tls: this.tls } = connection.target);
  }

  /** @throws UsageError for unusable addresses, certificates or credentials. */
  static async open(
    terminal: InteractiveTerminal,
    flags: ConfigFlags,
    context?: Context,
  ): Promise<ConfigSession> {
    const { environment } = terminal;
    const given = givenAddresses(flags, terminal);
    if (given?.length === 0)
      throw new UsageError(
        '--center, --endpoints or CONCLAVE_CENTER_URL is empty; pass an address, or remove it',
      );
    // Later errors print the addresses.
    if (given?.some((address) => /[@?]/.test(address)) === true)
      throw new UsageError(
        '--center, --endpoints or CONCLAVE_CENTER_URL has credentials or a query; use https://HOST:PORT, and pass credentials with --user',
      );
    if (environment['CONCLAVE_URL'] && (context ?? given) === undefined) throw unusedUrlError();
    const addresses = context?.centers ?? given ?? [defaultAddress];
    const tls = await (context === undefined
      ? readTls(flags, environment, addresses)
      : contextTls(context, addresses, environment, flags));
    const user = await readCredentials(flags, terminal);
    const connection = new CenterConnection(terminal, {
      urls: addresses.map((one) =>
        one.includes('://') ? one : `${tls === undefined ? 'http' : 'https'}://${one}`,
      ),
      tls,
      user,
      session: user === undefined ? context?.session?.token : undefined,
      author: flags.author ?? environment['CONCLAVE_AUTHOR'],
    });
    return new ConfigSession(terminal, flags, connection, context);
  }

  /** The center in use. */
  get url(): string {
    return this.connection.url;
  }

  /** Describes a failure, with the next step for this way of connecting. */
  explain(error: unknown): readonly string[] {
    const { context, credentials, flags, terminal } = this;
    const code = error instanceof CenterError ? error.code : undefined;
    if (code === 'login-needed' && context !== undefined && credentials === undefined) {
      const problem =
        context.session === undefined
          ? `you are not logged in to context '${context.name}'`
          : `the session of context '${context.name}' has expired or was revoked`;
      const ci = context.session?.user.startsWith('pipeline:') === true ? ' --ci' : '';
      return [
        `${problem}; run \`conclave login${ci}${flags.context === undefined ? '' : ` --context ${context.name}`}\``,
      ];
    }
    if (error instanceof CenterError && error.approval !== undefined)
      return [
        ...errorLines(error),
        `link for the reviewer: ${requestUrl(this.url, { env: this.env, id: error.approval })}`,
      ];
    const variable = addressVariable(terminal.environment);
    if (variable === undefined) return errorLines(error);
    if (code === 'unavailable' && givenAddresses(flags, terminal) === undefined)
      return [
        ...errorLines(error),
        `${variable} disables contexts, and selects no config center; unset it, or pass --endpoints`,
      ];
    if (code === 'login-needed' && credentials === undefined)
      return [...errorLines(error), `to use a saved session, unset ${variable}`];
    return errorLines(error);
  }

  /** Keeps the line that names the environment until the first result or error. */
  deferEnvironmentNotice(line: string): void {
    this.environmentNotice = line;
  }

  /** Prints the deferred line, unless the result names the environment itself. */
  flushEnvironmentNotice(result: readonly string[] = []): void {
    const notice = this.environmentNotice;
    this.environmentNotice = undefined;
    if (notice !== undefined && !result.some((line) => line.includes(` in '${this.env}'`)))
      this.terminal.tell(notice);
  }

  /** Prints lines for people, or the result as JSON for programs. */
  show(result: unknown, lines: () => readonly string[]): void {
    const printed = this.isJson ? JSON.stringify(result, undefined, 2).split('\n') : lines();
    this.flushEnvironmentNotice(printed);
    for (const line of printed) this.terminal.print(line);
  }

  /** Prints a part of the result early. JSON output is one value, so it waits for `show`. */
  showLines(lines: readonly string[]): void {
    if (!this.isJson) this.show(undefined, () => lines);
  }

  showDocument(result: unknown, text: string): void {
    this.flushEnvironmentNotice();
    if (this.isJson) this.show(result, () => []);
    else this.terminal.printDocument(text);
  }

  get isDefaultEnv(): boolean {
    return this.flags.isDefaultEnv === true;
  }

  get isJson(): boolean {
    return wantsJson(this.flags);
  }
}

/** CONCLAVE_ENDPOINTS is not among them: it would move the releases of an existing script to another cluster. */
function givenAddresses(
  { center, endpoints }: ConfigFlags,
  { environment }: InteractiveTerminal,
): readonly string[] | undefined {
  if (center === undefined && endpoints !== undefined) return parseList(endpoints).map(withStorePort);
  const list = center ?? environment['CONCLAVE_CENTER_URL'];
  return list === undefined ? undefined : parseList(list);
}
