/**
 * Hashes passwords with bcrypt. That takes so long that it must be done in another thread.
 *
 * The caller limits the length of passwords, because bcrypt ignores everything after 72 bytes.
 */
export interface Passwords {
  /** Returns the hash of a new password, in the form `$2b$10$…`. The default cost is `--bcrypt-cost`. */
  hash(password: string, cost?: number): Promise<string>;
  matches(password: string, hash: string): Promise<boolean>;
}

/** bcrypt's lowest cost. A slow hash adds nothing to 256 random bits, and delays all logins after a restart. */
export const randomPasswordCost = 4;

/** NaN for a string that is no bcrypt hash. */
export function costOf(hash: string): number {
  return Number(hash.split('$')[2]);
}
