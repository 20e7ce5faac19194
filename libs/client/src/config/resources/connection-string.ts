/** The parts of `scheme://user:password@host:port/path?query` as they are written. An absent one is empty. */
export interface UrlParts {
  readonly scheme: string;
  readonly user: string;
  readonly password: string;
  readonly host: string;
  readonly port: string;
  /** Without its first slash. */
  readonly path: string;
  readonly query: string;
}

/** Drivers accept more than `URL` does: no host, several hosts, or `@`, `#` and `?` in a password. */
const urlPattern = /^([\w+.:-]+):\/\/(?:([^/]*)@)?([^/?]*)(?:\/([^?]*))?(?:\?(.*))?$/s;

/** As in libpq (`password='a b'`), ADO.NET (`Password=a;`), ODBC (`PWD={a}`) and the query of a URL. */
const passwordOption = /(?:^|[\s;,?&])(?:password|pwd)\s*=\s*('(?:[^'\\]|\\.)*'|"[^"]*"|\{[^}]*\}|[^;]*)/gi;

export function urlParts(text: string): UrlParts | undefined {
  const match = urlPattern.exec(text);
  if (match === null) return undefined;
  const [, scheme, login = '', address, path = '', query = ''] = match;
  const [user, ...password] = login.split(':');
  const port = /:(\d*)$/.exec(address);
  const host = address.slice(0, port?.index);
  return { scheme, user, password: password.join(':'), host, port: port?.[1] ?? '', path, query };
}

export function formatUrl({ scheme, user, password, host, port, path, query }: UrlParts): string {
  const login = user + (password && `:${password}`);
  return `${scheme}://${login && `${login}@`}${host}${port && `:${port}`}/${path}${query && `?${query}`}`;
}

/** A stray `%` is taken literally. */
export function decoded(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}

/**
 * The password of a connection string, in each way that a driver may read it. It is always a whole field: a match of
 * parts would let a releaser guess a secret piece by piece.
 */
export function passwordsIn(text: string): readonly string[] {
  const options = [...text.matchAll(passwordOption)].flatMap(([, value]) => readingsOf(value));
  const written = [urlParts(text)?.password ?? '', ...options].filter((each) => each !== '');
  return [...new Set(written.flatMap((each) => [each, decoded(each)]))];
}

/** Without quotes, the separator that ends the value depends on the format. */
function readingsOf(value: string): readonly string[] {
  if (/^'.*'$/s.test(value)) return [value.slice(1, -1).replace(/\\(.)/g, '$1')];
  if (/^(".*"|\{.*\})$/s.test(value)) return [value.slice(1, -1)];
  return [value.trim(), value.split(/\s+\w+\s*=/)[0], value.split(/[&,][\w.-]+=/)[0]];
}
