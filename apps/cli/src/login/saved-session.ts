import { CenterError } from '@conclave/center-api';
import { errorLines } from '../config/base/failures.js';
import { tooOldFor } from '../config/base/older-center.js';
import { CenterConnection, hasAccess } from '../connection/center-connection.js';
import { type Context } from '../connection/context-file.js';
import { contextTls } from '../connection/context.js';
import { type Terminal } from '../terminal.js';

/** Connects with the context's own session, whatever credentials the variables have. */
export async function connectTo(
  terminal: Terminal,
  context: Context,
  timeoutMs = 30_000,
): Promise<CenterConnection> {
  const { centers: urls, session } = context;
  const tls = await contextTls(context, urls, terminal.environment);
  return new CenterConnection(terminal, { urls, tls, session: session?.token, timeoutMs });
}

/** Resolves once the context's session is known to have ended. */
export async function revokeSession(terminal: Terminal, context: Context): Promise<void> {
  const { client } = await connectTo(terminal, context);
  if (!hasAccess(await client.session())) {
    // An older center would confirm the logout of a session that it cannot see. It does not have this route.
    await client.sessions.list().catch((error: unknown) => {
      if (!(error instanceof CenterError && error.code === 'login-needed')) tooOldFor('CLI sessions')(error);
    });
  }
  await client.logOut();
}

/** For a session that is no longer saved. Its cluster may be gone, so a failure is only a warning. */
export async function discardSession(terminal: Terminal, context: Context | undefined): Promise<void> {
  if (context?.session === undefined) return;
  await revokeSession(terminal, context).catch((error: unknown) => {
    terminal.tell(`warning: the previous session was not revoked: ${errorLines(error)[0]}`);
    terminal.tell('it expires by itself; to end it now, see `conclave config session list`');
  });
}
