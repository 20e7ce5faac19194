/** What one member reports about its keyring. Members exchange only fingerprints. */
export interface MemberKeyring {
  readonly member: string;
  /** `unknown`: it runs no config center, or has never started. */
  readonly keys: readonly string[] | 'unknown' | 'unreachable';
}

/** A member serves those of the other members at this path, only on the private socket of its center. */
export const memberKeyringsPath = '/conclave.Monitoring/Keyrings';

/** Empty for a file that is missing or invalid. The parser is loaded on demand, to keep a member's startup short. */
export async function readFingerprints(file: string): Promise<readonly string[]> {
  const { readKeyringFile } = await import('./keyring-file.js');
  const keys = await readKeyringFile(file).catch(() => undefined);
  return keys?.map(({ id }) => id) ?? [];
}
