import { ConfigModelError } from '../error.js';
import { isImportableName } from '../keyspace/names.js';
import { parseRef } from '../keyspace/namespace-ref.js';
import { type ScopeKind } from '../keyspace/scopes.js';
import { compactCertificate, expandCertificate } from './certificates.js';

/** The contents of `CONCLAVE_URL`. It has credentials, so it must never be logged. */
export interface ConnectionUrl {
  /** As `https://host:port` or `http://host:port`, all with the same scheme. */
  readonly endpoints: readonly string[];
  readonly env?: string | undefined;
  readonly app?: string | undefined;
  readonly scope?: ScopeKind | undefined;
  /** As `app/namespace`. */
  readonly namespaces?: readonly string[] | undefined;
  /** With `vars` and `varsFile`, the names of the variables that a release may set. */
  readonly prefix?: string | undefined;
  readonly vars?: readonly string[] | undefined;
  /** The path of a file such as `.env.example`, whose variables are optional. */
  readonly varsFile?: string | undefined;
  /** As `name:password`. */
  readonly token?: string | undefined;
  /** App keys. There are two during a rotation. */
  readonly key?: readonly string[] | undefined;
  /** The CA certificates to trust instead of the system's, each as PEM. */
  readonly ca?: readonly string[] | undefined;
}

type ParameterName = Exclude<keyof ConnectionUrl, 'endpoints'>;

interface Parameter {
  readonly expected: string;
  readonly isList?: boolean;
  /** Returns a value or list item as {@link ConnectionUrl} has it, or undefined if it is invalid. */
  readonly read: (text: string) => string | undefined;
}

const matching = (pattern: RegExp) => (text: string) => (pattern.test(text) ? text : undefined);
const readName = (text: string) => (isImportableName(text) ? text : undefined);
const readVariable = matching(/^[A-Za-z_]\w*$/);

/** In the printed order. Those at the end have a known length, so a truncated URL is usually rejected. */
const parameters: Readonly<Record<ParameterName, Parameter>> = {
  env: { expected: 'the name of an environment', read: readName },
  app: { expected: 'the name of an app', read: readName },
  scope: { expected: 'app, env or global', read: matching(/^(app|env|global)$/) },
  namespaces: { expected: 'a list of APP/NAMESPACE', isList: true, read: readNamespace },
  prefix: { expected: 'the start of a variable name, such as APP', read: readVariable },
  vars: { expected: 'a list of variable names', isList: true, read: readVariable },
  varsFile: { expected: 'the path of a file, such as .env.example', read: matching(/^[^\p{Cc}=]+$/u) },
  token: { expected: 'NAME:PASSWORD', read: matching(/^[^:]+:./s) },
  key: { expected: 'a complete app key', isList: true, read: matching(/^[\w.-]{1,63}:[\w-]{43}$/) },
  ca: { expected: 'a complete certificate in base64url', isList: true, read: expandCertificate },
};
const parameterNames = Object.keys(parameters) as ParameterName[];

const urlPattern = /^conclave(s?):\/\/([^/?]*)\/?(?:\?(.*))?$/s;
const hostPattern = /^(\[[\da-fA-F.]*:[\da-fA-F:.]+\]|[\w.-]+)(?::(\d{1,5}))?$/;
/** Excludes `=`, so that a mistyped `&` cannot turn the token into part of a name that is logged or sent. */
const encodedPattern = /^[\w.~:@/%-]+$/;

/**
 * Parses the value of `CONCLAVE_URL`. Undefined if it is unset or blank.
 *
 * @throws ConfigModelError `invalid-url`. The message quotes nothing, because any part may be a credential.
 */
export function parseConnectionUrl(text: string | undefined): ConnectionUrl | undefined {
  const trimmed = text?.trim() ?? '';
  if (trimmed === '') return undefined;
  const [, secure, hosts, query = ''] = urlPattern.exec(trimmed) ?? [];
  if (hosts === undefined)
    throw invalid('it must be conclaves://HOST:PORT?PARAMETERS (conclave:// without TLS), without quotes');
  const endpoints = hosts.split(',').map((host, at) => readEndpoint(secure ? 'https' : 'http', host, at));
  const url: ConnectionUrl = { endpoints, ...readQuery(query) };
  if (url.ca !== undefined && !secure) throw invalid("the parameter 'ca' needs TLS, so use conclaves://");
  return url;
}

/**
 * The result contains no quote, space, backslash, `$` or `#`. It contains `%`, which a systemd unit file expands,
 * only for unusual names.
 *
 * @throws ConfigModelError `invalid-url` for contents that {@link parseConnectionUrl} would reject.
 */
export function formatConnectionUrl(url: ConnectionUrl): string {
  const scheme = url.endpoints[0]?.startsWith('https://') ? 'https' : 'http';
  const hosts = url.endpoints.map((endpoint) => endpoint.replace(`${scheme}://`, ''));
  for (const [at, host] of hosts.entries()) readEndpoint(scheme, host, at);
  const values = { ...url, ca: url.ca?.map(compactCertificate) };
  const query = parameterNames.flatMap((name) => {
    const items = [values[name] ?? []].flat();
    return items.length === 0 ? [] : [`${name}=${items.map(encode).join(',')}`];
  });
  const start = `conclave${scheme === 'https' ? 's' : ''}://${hosts.join(',')}`;
  const text = query.length === 0 ? start : `${start}?${query.join('&')}`;
  parseConnectionUrl(text);
  return text;
}

/** The URL's keys as the value of `config.appKey`. Undefined for a reader of another app or environment. */
export function appKeyFor(
  url: ConnectionUrl,
  { app, env }: Pick<ConnectionUrl, 'app' | 'env'>,
): string | undefined {
  return (url.app ?? app) === app && (url.env ?? env) === env ? url.key?.join(',') : undefined;
}

function readEndpoint(scheme: string, text: string, at: number): string {
  const [, host, port = '2379'] = hostPattern.exec(text) ?? [];
  if (host !== undefined && Number(port) >= 1 && Number(port) <= 65_535) return `${scheme}://${host}:${port}`;
  throw invalid(
    text.includes('@')
      ? "credentials belong in the parameter 'token', not before the host"
      : `endpoint ${at + 1} must be HOST:PORT or [IPV6]:PORT`,
  );
}

function readQuery(query: string): Omit<ConnectionUrl, 'endpoints'> {
  const values: Partial<Record<ParameterName, unknown>> = {};
  for (const [at, pair] of (query === '' ? [] : query.split('&')).entries()) {
    const [given, encoded = ''] = pair.split(/=(.*)/s);
    const name = parameterNames.find((known) => known === given);
    if (name === undefined)
      throw invalid(`parameter ${at + 1} is unknown (this version supports ${parameterNames.join(', ')})`);
    if (name in values) throw invalid(`the parameter '${name}' appears twice`);
    values[name] = parameters[name].isList
      ? encoded.split(',').map((item) => readValue(name, item))
      : readValue(name, encoded);
  }
  return values as Omit<ConnectionUrl, 'endpoints'>;
}

function readValue(name: ParameterName, encoded: string): string {
  const { read, expected } = parameters[name];
  const text = decode(encoded);
  const value = text === undefined ? undefined : read(text);
  if (value !== undefined) return value;
  throw invalid(`the parameter '${name}' must be ${expected}, with special characters percent-encoded`);
}

function readNamespace(text: string): string | undefined {
  try {
    parseRef(text);
    return text;
  } catch {
    return undefined;
  }
}

function decode(encoded: string): string | undefined {
  try {
    return encodedPattern.test(encoded) ? decodeURIComponent(encoded) : undefined;
  } catch {
    return undefined;
  }
}

/** A query may contain `:`, `@` and `/`, which every token has. */
function encode(text: string): string {
  return encodeURIComponent(text)
    .replace(/%(3A|40|2F)/g, (escape) => decodeURIComponent(escape))
    .replace(/[!'()*]/g, (character) => `%${character.charCodeAt(0).toString(16).toUpperCase()}`);
}

function invalid(problem: string): ConfigModelError {
  return new ConfigModelError(
    'invalid-url',
    `CONCLAVE_URL is invalid: ${problem}; correct it, or create one with \`conclave tokens create APP --url\``,
  );
}
