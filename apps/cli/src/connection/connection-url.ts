import { type ConnectionUrl } from '@conclave/config-model';
import { UsageError } from '../exit-codes.js';
import { type Terminal } from '../terminal.js';

/**
 * Reads CONCLAVE_URL. Explicit endpoints disable all of it, so that its credentials never reach another cluster.
 *
 * @throws UsageError
 */
export async function readConnectionUrl(
  { endpoints }: { readonly endpoints?: string },
  environment: Terminal['environment'],
): Promise<ConnectionUrl | undefined> {
  if (endpoints !== undefined || environment['CONCLAVE_ENDPOINTS']) return undefined;
  // Help does not wait for the parsers to load.
  const { parseConnectionUrl } = await import('@conclave/config-model');
  try {
    return parseConnectionUrl(environment['CONCLAVE_URL']);
  } catch (error) {
    throw new UsageError((error as Error).message);
  }
}

/** For a command that does not read CONCLAVE_URL. The default address could be another cluster than the user means. */
export function unusedUrlError(): UsageError {
  return new UsageError(
    'this command does not use CONCLAVE_URL, and has no other address; pass --endpoints and credentials, or unset CONCLAVE_URL to use the current context or the local server',
  );
}
