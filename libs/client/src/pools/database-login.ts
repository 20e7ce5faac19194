import { InvalidArgumentError } from '../base/errors.js';
import { type ConfigClassRef, definitionOf } from '../config/model/config-class.js';
import { decoded, urlParts } from '../config/resources/connection-string.js';

/** The options of a pool that a config class can set. A property that is undefined keeps the application's value. */
export interface DatabaseLogin {
  readonly url?: string | undefined;
  readonly host?: string | undefined;
  readonly port?: number | string | undefined;
  readonly username?: string | undefined;
  readonly password?: string | undefined;
  readonly database?: string | undefined;
}

/** The fields that a login sets, under the names that both drivers use. */
export interface LoginFields {
  readonly host?: string;
  readonly port?: number;
  readonly user?: string;
  readonly password?: string;
  readonly database?: string;
}

const loginKeys = ['url', 'host', 'port', 'username', 'password', 'database'] as const;

/** @throws InvalidArgumentError when the class has none. */
export function loginKeysOf(
  configClass: ConfigClassRef<DatabaseLogin>,
  feature: string,
): readonly (keyof DatabaseLogin)[] {
  const { properties } = definitionOf(configClass);
  const keys = loginKeys.filter((key) => properties === undefined || key in properties);
  if (keys.length > 0) return keys;
  throw new InvalidArgumentError(
    `${feature}: ${configClass.name} has none of the properties ${loginKeys.join(', ')}; use these names, and give each its path`,
  );
}

export function loginFields({ host, port, username, password, database }: DatabaseLogin): LoginFields {
  const texts = Object.entries({ host, user: username, password, database }).filter(
    ([, value]) => value !== undefined,
  );
  // A document can have a number where the driver needs a string.
  const fields = Object.fromEntries(texts.map(([name, value]) => [name, String(value)]));
  return port === undefined ? fields : { ...fields, port: Number(port) };
}

/** The login in a URL, without its query. Undefined for any other text. */
export function loginIn(url: string | undefined): DatabaseLogin | undefined {
  const parts = url === undefined ? undefined : urlParts(url);
  if (parts === undefined) return undefined;
  return {
    host: decoded(parts.host).replace(/^\[(.*)\]$/, '$1'),
    port: parts.port || undefined,
    username: decoded(parts.user),
    password: decoded(parts.password),
    database: decoded(parts.path) || undefined,
  };
}
