import { errorLines } from '../config/base/failures.js';
import { CenterConnection } from '../connection/center-connection.js';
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
