import { InvalidArgumentError } from '../../base/errors.js';

/**
 * The client's credentials: a username and password, or a function that returns an auth token.
 *
 * With a password, the client authenticates when it connects, and again when the server rejects its auth token as
 * invalid, expired or outdated. Concurrent calls share one authentication, so it cannot loop. With `token`, the client
 * calls that function instead. Functions are called for each authentication, so a changed password or token takes
 * effect. If a call has not settled after `requestTimeout`, the function is called again, and the first result is used.
 *
 * If the server rejects the credentials, every call fails with UnauthorizedError. The client retries the same
 * credentials after a delay (1 s, doubling up to 30 s), and changed ones immediately. After a restore of etcd,
 * calls can time out instead, and the warning `login-failed` reports the rejection.
 */
export type Credentials =
  | { readonly username: string; readonly password: string | (() => Promise<string>) }
  | { readonly token: () => Promise<string> };

/** The secret that is offered to the server in one login. */
export interface LoginSecret {
  /** Undefined when `text` is a token and not a password. */
  readonly username: string | undefined;
  readonly text: string;
}

/** Returns the secret for a login. Rejects with whatever the application's function throws. */
export async function secretOf(credentials: Credentials): Promise<LoginSecret> {
  if ('token' in credentials)
    return { username: undefined, text: withoutLineEnding(await credentials.token()) };
  const { username, password } = credentials;
  return { username, text: typeof password === 'string' ? password : await password() };
}

/**
 * Returns the credentials of a client: the given ones, otherwise those of the variable `CONCLAVE_TOKEN`.
 *
 * @throws InvalidArgumentError for credentials that cannot work.
 */
export function credentialsOf(given: Credentials | 'none' | undefined): Credentials | undefined {
  if (given === 'none') return undefined;
  if (given !== undefined) return checkCredentials(given);
  // Some editors and PowerShell start a file with a byte order mark.
  const token = withoutLineEnding(environment()[tokenVariable] ?? '').replace(/^\uFEFF/, '');
  return token === '' ? undefined : credentialsIn(token);
}

/** A secret that comes from a file usually ends with a newline. Spaces may be part of a password, so they stay. */
export function withoutLineEnding(secret: string): string {
  return secret.replace(/(?<![\r\n])[\r\n]+$/, '');
}

const tokenVariable = 'CONCLAVE_TOKEN';

/** Programs outside of Node have no variables. */
export function environment(): Readonly<Record<string, string | undefined>> {
  const { process } = globalThis as { readonly process?: Partial<NodeJS.Process> };
  return process?.env ?? {};
}

/** The name ends at the first colon, as for etcdctl. The message does not show the secret. */
export function credentialsIn(token: string): Credentials {
  const colon = token.indexOf(':');
  const [username, password] = [token.slice(0, colon), token.slice(colon + 1)];
  if (colon > 0 && password !== '') return { username, password };
  throw new InvalidArgumentError(
    `${tokenVariable}: must be <user>:<password>, and has no ${colon < 0 ? 'colon' : colon === 0 ? 'user' : 'password'}; ` +
      "correct it, remove it, or set the client's auth option ('none' to connect anonymously)",
  );
}

/** @throws InvalidArgumentError for credentials that cannot work. */
function checkCredentials(credentials: Credentials): Credentials {
  const given = credentials as Partial<Record<'username' | 'password' | 'token', unknown>>;
  const wrong: string[] = [];
  if ('token' in credentials) {
    if (typeof given.token !== 'function')
      wrong.push('token: must be a function that returns a promise of a token');
    if (given.username !== undefined || given.password !== undefined) {
      wrong.push('token: excludes username and password');
    }
  } else {
    if (typeof given.username !== 'string' || given.username === '')
      wrong.push('username: must not be empty');
    const isPassword = typeof given.password === 'string' || typeof given.password === 'function';
    if (!isPassword) wrong.push('password: must be a string, or a function that returns a promise of one');
  }
  if (wrong.length > 0) throw new InvalidArgumentError(`auth: ${wrong.join('; ')}`);
  return credentials;
}
