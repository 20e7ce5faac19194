import { CenterError, type Env } from '@conclave/center-api';
import { UsageError } from '../../exit-codes.js';
import { type ConfigSession } from './session.js';

/** The API lists nothing for a mistyped environment, which would look like a valid, empty result. */
export async function requireEnv({ center }: ConfigSession, env: string): Promise<void> {
  const known = await center.envs();
  if (!known.some(({ name }) => name === env)) throw unknownEnv(env, known);
}

export function unknownEnv(env: string, known: readonly Env[], remedy?: string): CenterError {
  const names =
    known.length === 0 ? 'none exists yet' : `existing: ${known.map(({ name }) => name).join(', ')}`;
  const message = `there is no environment '${env}' (${names}); check the name${remedy ? `, or ${remedy}` : ''}`;
  return new CenterError({ code: 'not-found', reason: 'unknown-name', message });
}

/** Checks the session's environment, and the app if there is one. */
export async function requireApp(session: ConfigSession, app: string | undefined): Promise<void> {
  await requireEnv(session, session.env);
  if (app === undefined || (await session.center.apps()).some(({ name }) => name === app)) return;
  throw new UsageError(`there is no app '${app}'; pass the name of an app, without a namespace`);
}

/** The center's error for an unknown name ends with a remedy, to which this adds the command's flag. */
export function suggestFlag(flag: string): (error: unknown) => never {
  return (error) => {
    if (!(error instanceof CenterError) || error.reason !== 'unknown-name') throw error;
    const { code, reason, message } = error;
    throw new CenterError({ code, reason, message: `${message}: ${flag}` }, { cause: error });
  };
}
