import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { type ClientOptions, createClient } from '@conclave/client';
import { type ProxySettings } from '../platform/outgoing/proxy-settings.js';
import { connectLogin } from './standalone-login.js';

/** The options as text from the command line. */
export interface CenterCommandOptions {
  readonly version: string;
  readonly endpoints: string;
  /** `host:port` */
  readonly listen: string;
  /** `name:password` */
  readonly user?: string;
  /** Authenticates callers against the users of the store. Beyond loopback, it must be true or false. */
  readonly login?: boolean;
  /** Comma-separated host names under which clients reach the center. */
  readonly hostWhitelist?: string;
  readonly cacert?: string;
  readonly cert?: string;
  readonly key?: string;
  readonly releases: string;
  readonly auditDays: string;
  /** Default: a temporary file that is deleted at the end of the process. */
  readonly database?: string;
  /** The master keyring file. Without one, secret operations are disabled. */
  readonly keyring?: string;
  /** A URL. Default: CONCLAVE_CENTER_PROXY. */
  readonly proxy?: string;
  /** Comma-separated hosts. Default: CONCLAVE_CENTER_PROXY_BYPASS. */
  readonly proxyBypass?: string;
}

/** Exit codes of the process. */
const exitFailed = 1;
const exitUsage = 2;

/**
 * Runs a config center for an existing store of Conclave or etcd, until a signal ends it: `conclave center`.
 */
export async function runCenter(options: CenterCommandOptions): Promise<void> {
  const tell = (line: string): void => void process.stderr.write(`${line}\n`);
  const [, host = '', port = ''] = /^(.+):(\d{1,5})$/.exec(options.listen) ?? [];
  const numbers = [options.releases, options.auditDays].map(Number);
  const problem =
    host === '' || !numbers.every((number) => Number.isInteger(number) && number > 0)
      ? '--listen must be host:port, and --releases and --audit-days must be positive integers'
      : loginProblem(host, options.login);
  let proxy: ProxySettings | undefined;
  try {
    if (problem !== undefined) throw new Error(problem);
    // Loading Nest takes a while, so errors in the other flags are reported first.
    const { readProxySettings } = await import('./center-variables.js');
    proxy = await readProxySettings(options);
  } catch (error) {
    tell((error as Error).message);
    process.exitCode = exitUsage;
    return;
  }
  let temporary: string | undefined;
  const deleteTemporaryIndex = (): void => {
    if (temporary !== undefined) rmSync(dirname(temporary), { recursive: true, force: true });
  };
  try {
    const clientOptions = clientOptionsOf(options, tell);
    const client = createClient(clientOptions);
    const login = options.login === true ? { member: await connectLogin(client, clientOptions) } : undefined;
    const index = options.database ?? (temporary = temporaryIndex());
    const [releases = 1, auditDays = 1] = numbers;
    const { serveCenter } = await import('./serve-center.js');
    const center = await serveCenter({
      client,
      ...login,
      listen: { host: host.replace(/^\[(.*)\]$/, '$1'), port: Number(port) },
      version: options.version,
      history: { releases, auditDays },
      index,
      proxy,
      publicHosts: options.hostWhitelist?.split(/[\s,]+/).filter(Boolean) ?? [],
      ...(options.keyring === undefined ? {} : { keyring: { file: options.keyring } }),
      certificates: { caFiles: options.cacert === undefined ? [] : [options.cacert] },
      onDefect: (error) => tell(error instanceof Error ? (error.stack ?? error.message) : String(error)),
    });
    process.stdout.write(`config center  ${center.url}  for ${options.endpoints}\n`);
    const end = async (): Promise<void> => {
      await center.close();
      deleteTemporaryIndex();
    };
    for (const signal of ['SIGINT', 'SIGTERM'] as const) {
      process.once(signal, () => void end().finally(() => process.exit(0)));
    }
  } catch (error) {
    tell(error instanceof Error ? error.message : String(error));
    process.exitCode = exitFailed;
    deleteTemporaryIndex();
  }
}

/** @param host as given in `--listen`. */
export function loginProblem(host: string, login: boolean | undefined): string | undefined {
  if (login !== undefined || /^(?:localhost|127(?:\.\d+){3}|\[?::1\]?)$/i.test(host)) return undefined;
  return (
    `other machines can reach a config center on ${host}; add --login to require credentials, or --no-login to ` +
    'let every client read and change all configuration'
  );
}

function temporaryIndex(): string {
  try {
    return join(mkdtempSync(join(tmpdir(), 'conclave-center-')), 'index.sqlite');
  } catch (error) {
    const message = `cannot create the search index in ${tmpdir()}; set --database to a file in a writable directory`;
    throw new Error(message, { cause: error });
  }
}

function clientOptionsOf(
  { endpoints, user, cacert, cert, key }: CenterCommandOptions,
  tell: (line: string) => void,
): ClientOptions {
  const [username, password = ''] = user?.split(/:(.*)/s) ?? [];
  const files = {
    ...(cacert === undefined ? {} : { caFile: cacert }),
    ...(cert === undefined ? {} : { certFile: cert }),
    ...(key === undefined ? {} : { keyFile: key }),
  };
  return {
    endpoints: endpoints.split(',').map((endpoint) => endpoint.trim()),
    onWarning: ({ message }) => tell(message),
    ...(username === undefined ? {} : { auth: { username, password } }),
    ...(Object.keys(files).length === 0 ? {} : { tls: files }),
  };
}
