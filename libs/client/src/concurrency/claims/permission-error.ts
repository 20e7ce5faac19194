import { encodeSegment, escapeScopedName } from '@conclave/config-model';
import { catchError, type MonoTypeOperatorFunction, throwError } from 'rxjs';
import { isConclaveError, UnauthorizedError } from '../../base/errors.js';
import { type Location, type Scopes, titleOf } from './scopes.js';

/**
 * Adds the name and the missing grant to the server's bare "permission denied". Returns every other error as
 * it is.
 */
export function withGrant(
  error: unknown,
  scopes: Scopes,
  location: Location,
  further: readonly Location[] = [],
): unknown {
  if (!isConclaveError(error) || error.reason !== 'PermissionDenied') return error;
  const { endpoint, reason } = error;
  const { username } = scopes.settings;
  const grants = [location, ...further].flatMap((each) => grantsFor(scopes, each));
  // An app token is a user with a role of the same name.
  const commands = [...new Set(grants.map((grant) => commandOf(username ?? 'ROLE', grant)))];
  const role =
    username === undefined
      ? "ROLE is one of this client's roles"
      : 'the role of an app token has the name of its user';
  const remedy =
    tokenMismatch(scopes, location) ?? `An administrator can grant it (${role}): ${commands.join(' && ')}`;
  return new UnauthorizedError(
    `${error.message}: ${titleOf(location, further)} needs read and write permission for its keys. ${remedy}`,
    { cause: error, reason, ...(endpoint === undefined ? {} : { endpoint }) },
  );
}

/** {@link withGrant} for a promise. */
export function explained<T>(
  call: Promise<T>,
  scopes: Scopes,
  location: Location,
  further: readonly Location[] = [],
): Promise<T> {
  return call.catch((error: unknown) => Promise.reject(withGrant(error, scopes, location, further)));
}

/** {@link withGrant} for an observable. */
export function explain<T>(
  scopes: Scopes,
  location: Location,
  further: readonly Location[] = [],
): MonoTypeOperatorFunction<T> {
  return catchError((error: unknown) => throwError(() => withGrant(error, scopes, location, further)));
}

/** A grant for another environment's or app's scope would remove the separation that scopes provide. */
function tokenMismatch(
  { settings: { username = '', app, env } }: Scopes,
  { scope }: Location,
): string | undefined {
  const [, tokenApp, tokenEnv] = /^([^@/:]+)@([^@/:]+)\/[a-z0-9]+$/.exec(username) ?? [];
  if (tokenApp === undefined || env === undefined || (scope !== 'app' && scope !== 'env')) return undefined;
  const isOtherApp = scope === 'app' && app !== undefined && encodeSegment(app) !== tokenApp;
  if (!isOtherApp && encodeSegment(env) === tokenEnv) return undefined;
  const used = isOtherApp ? `${app} in ${env}` : env;
  return `This token is for ${tokenApp} in ${tokenEnv}, but the client uses ${used}; use a token for ${used}, or correct the client's app and env`;
}

interface Grant {
  readonly key: string;
  readonly isPrefix: boolean;
}

function grantsFor(scopes: Scopes, location: Location): readonly Grant[] {
  const { folder, name, scope, prefix, former } = location;
  return (former === undefined ? [prefix] : [prefix, former]).flatMap((own): Grant[] => {
    const appScope = scopes.appPrefixOf(own);
    if (appScope !== undefined) return [{ key: appScope, isPrefix: true }];
    // A name such as `invoice/7` is one of many, so a grant for it alone would fail with the next invoice.
    const rest = scope === undefined ? '' : name.slice(name.indexOf('/') + 1);
    if (rest !== '' && rest !== name && !name.startsWith('/'))
      return [{ key: own.slice(0, -escapeScopedName(rest).length - 1), isPrefix: true }];
    const cession = folder === 'elections' ? [{ key: `${own.slice(0, -1)}.ceded`, isPrefix: false }] : [];
    return [{ key: own, isPrefix: true }, ...cession];
  });
}

function commandOf(role: string, { key, isPrefix }: Grant): string {
  const endOfFlags = role.startsWith('-') || key.startsWith('-') ? ['--'] : [];
  const words = [...(isPrefix ? ['--prefix'] : []), ...endOfFlags, role, 'readwrite', key];
  return `conclave --user root role grant-permission ${words.map(shellWord).join(' ')}`;
}

/** Names come from user input, and the command is pasted into a shell. */
function shellWord(word: string): string {
  if (/^[\w@%/.:+-]+$/.test(word)) return word;
  const escaped = (character: string): string =>
    `'$'${encodeURIComponent(character).replaceAll('%', '\\x')}''`;
  return `'${word.replaceAll("'", "'\\''").replace(/\p{Cc}/gu, escaped)}'`;
}
