import { UsageError } from '../exit-codes.js';
import { type ConfigSession } from './session.js';

/** The API lists nothing for a mistyped environment, which would look like a valid, empty result. */
export async function requireEnv({ center }: ConfigSession, env: string): Promise<void> {
  const names = (await center.envs()).map(({ name }) => name);
  if (names.includes(env)) return;
  const known = names.length === 0 ? 'none exists yet' : `existing: ${names.join(', ')}`;
  throw new UsageError(`there is no environment '${env}' (${known}); check the name`);
}

/** Checks the session's environment, and the app if there is one. */
export async function requireApp(session: ConfigSession, app: string | undefined): Promise<void> {
  await requireEnv(session, session.env);
  if (app === undefined || (await session.center.apps()).some(({ name }) => name === app)) return;
  throw new UsageError(`there is no app '${app}'; pass the name of an app, without a namespace`);
}
