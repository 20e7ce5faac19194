import { InvalidArgumentError } from '../base/errors.js';
import { decoded, formatUrl, type UrlParts, urlParts } from '../config/resources/connection-string.js';
import { type DatabaseLogin, type LoginFields, loginFields } from './database-login.js';

export interface PgOptions {
  readonly connectionString?: string | undefined;
  readonly connectionTimeoutMillis?: number | undefined;
}

/** A URL takes precedence over the other options of `pg`, so the fields of the login go into it. */
export function withLogin(options: PgOptions, login: DatabaseLogin): PgOptions & LoginFields {
  const fields = loginFields(login);
  const given = login.url ?? options.connectionString;
  if (!given || Object.keys(fields).length === 0) return { ...options, ...fields, connectionString: given };
  if (given.startsWith('/')) {
    const [host, database] = given.split(' ');
    return { ...options, host, database, ...fields, connectionString: undefined };
  }
  // For a space or a stray `%`, `pg` would encode the whole URL again.
  const text = given.replace(/%(?![\da-f]{2})/gi, '%25').replaceAll(' ', '%20');
  const parts = text.startsWith('socket:') ? socketParts(text) : urlParts(text);
  if (parts === undefined)
    throw new InvalidArgumentError('the database URL is invalid; write it as postgres://host:port/database');
  return { ...options, connectionString: formatUrl(withFields(parts, fields)) };
}

/** `socket:/folder?db=name`, as a URL that has a place for each field. */
function socketParts(text: string): UrlParts | undefined {
  const parts = urlParts(text.replace(/^socket:(?!\/\/)/, 'socket://'));
  if (parts === undefined) return undefined;
  const given = new URLSearchParams(parts.query);
  const encoding = given.has('encoding')
    ? `client_encoding=${encodeURIComponent(given.get('encoding')!)}`
    : '';
  return {
    ...parts,
    scheme: 'postgres',
    host: encodeURIComponent(`/${decoded(parts.path)}`),
    path: encodeURI(given.get('db') ?? ''),
    query: queryWithout(parts.query, ['db', 'encoding', 'host'], encoding),
  };
}

function withFields(parts: UrlParts, fields: LoginFields): UrlParts {
  const encoded = (name: 'user' | 'password' | 'host'): string =>
    fields[name] === undefined ? parts[name] : encodeURIComponent(fields[name]);
  const host = encoded('host');
  const port = String(fields.port ?? parts.port);
  return {
    ...{ scheme: parts.scheme, user: encoded('user'), password: encoded('password'), host },
    // A URL without a host, as with `?host=`, cannot have a port before its path.
    port: host && port,
    path: fields.database === undefined ? parts.path : encodeURI(fields.database),
    query: queryWithout(parts.query, Object.keys(fields), host === '' && port !== '' ? `port=${port}` : ''),
  };
}

function queryWithout(query: string, names: readonly string[], added: string): string {
  const kept = query.split('&').filter((pair) => !names.includes(pair.split('=')[0]));
  return [...kept, added].filter((pair) => pair !== '').join('&');
}
