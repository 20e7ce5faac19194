import { CenterError, cliLoginPath, type PipelineSession } from '@conclave/center-api';
import { type CenterConnection } from '../connection/center-connection.js';
import { type Terminal } from '../terminal.js';

const pollMs = 1_000;

/** Shows a code, and waits until a user has confirmed it in the console. */
export async function logInWithCode(
  terminal: Terminal,
  connection: CenterConnection,
): Promise<PipelineSession> {
  const { sessions } = connection.client;
  const started = await sessions.startCliLogin();
  const deadline = terminal.now() + started.expiresInMs;
  // A link with the code would let its sender obtain the session of anyone who follows it.
  terminal.tell(`open ${connection.url}${cliLoginPath}`);
  terminal.tell(
    `and type this code within ${Math.round(started.expiresInMs / 60_000)} minutes: ${started.code}`,
  );
  while (terminal.now() < deadline) {
    await terminal.wait(pollMs);
    const result = await sessions.cliLoginResult(started).catch((error: unknown) => {
      // The code outlasts a restart.
      const isTransient = error instanceof CenterError && error.code === 'unavailable';
      if (!isTransient || terminal.now() >= deadline) throw error;
    });
    if (result?.state === 'confirmed') return { token: started.token, session: result.session };
    if (result?.state === 'ended') break;
  }
  throw new Error('the code was denied or has expired; nothing was saved; run `conclave login` again');
}
