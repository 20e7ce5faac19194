import { CenterError } from '@conclave/center-api';
import { type Terminal } from '../terminal.js';
import { IdTokenUnavailable } from './id-token.js';

const delaysMs = [1_000, 2_000, 4_000, 8_000, 15_000];

/** No user is there to run a job's login again. A retry is safe, because a lost session only expires. */
export async function withCiRetries<T>(
  terminal: Pick<Terminal, 'tell' | 'wait'>,
  attempt: () => Promise<T>,
): Promise<T> {
  for (const delayMs of delaysMs) {
    try {
      return await attempt();
    } catch (error) {
      if (!isTransient(error)) throw error;
      terminal.tell(`retrying in ${delayMs / 1_000} s: ${error.message}`);
      await terminal.wait(delayMs);
    }
  }
  return attempt();
}

function isTransient(error: unknown): error is Error {
  if (!(error instanceof CenterError)) return error instanceof IdTokenUnavailable;
  // A proxy's error page can end, but another site's page means a wrong URL.
  return (
    error.code === 'unavailable' && (error.reason !== 'not-a-center' || /: HTTP 5\d\d/.test(error.message))
  );
}
