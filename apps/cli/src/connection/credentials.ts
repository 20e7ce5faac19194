import { UsageError } from '../exit-codes.js';
import { type InteractiveTerminal } from '../terminal.js';
import { type SharedFlags } from './options.js';

export interface UserCredentials {
  readonly name: string;
  readonly password: string;
}

/** Secrets that come from files usually end in a newline, which is not part of the secret. */
export function withoutLineEnd(secret: string): string {
  let end = secret.length;
  while (end > 0 && '\r\n'.includes(secret.charAt(end - 1))) end--;
  return secret.slice(0, end);
}

/** Splits `name:password` at the first colon. */
export function splitUser(text: string): { readonly name: string; readonly password: string | undefined } {
  const [name = '', password] = withoutLineEnd(text).split(/:(.*)/s);
  return { name, password };
}

/**
 * Precedence: `--user`, the token of CONCLAVE_URL, CONCLAVE_USER, CONCLAVE_TOKEN. An empty variable counts as
 * unset. A missing password is requested in a terminal, and is otherwise empty.
 *
 * @throws UsageError
 */
export async function readCredentials(
  flags: SharedFlags,
  terminal: InteractiveTerminal,
  urlToken?: string,
): Promise<UserCredentials | undefined> {
  const { environment } = terminal;
  const user = flags.user ?? (urlToken === undefined ? environment['CONCLAVE_USER'] : '') ?? '';
  if (user === '') {
    if (flags.password !== undefined) throw new UsageError('--password requires --user');
    return tokenCredentials(withoutLineEnd(urlToken ?? environment['CONCLAVE_TOKEN'] ?? ''));
  }
  const { name, password: inline } = splitUser(user);
  if (name === '') throw new UsageError('--user or CONCLAVE_USER has no name; use NAME or NAME:PASSWORD');
  const password = flags.password ?? inline ?? (environment['CONCLAVE_PASSWORD'] || undefined);
  if (password !== undefined) return { name, password: withoutLineEnd(password) };
  return {
    name,
    password: terminal.isInputTerminal ? await terminal.askSecret(`Password of ${name}: `) : '',
  };
}

function tokenCredentials(token: string): UserCredentials | undefined {
  if (token === '') return undefined;
  const { name, password } = splitUser(token);
  if (name === '' || !password)
    throw new UsageError('CONCLAVE_TOKEN must be NAME:PASSWORD; correct or unset it');
  return { name, password };
}
