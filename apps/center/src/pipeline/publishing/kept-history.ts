/** How much history is kept. */
export interface KeptHistory {
  /**
   * The number of releases per namespace, not counting the one in force and those that gray releases need.
   */
  readonly releases: number;
  readonly auditDays: number;
}

export const defaultHistory: KeptHistory = { releases: 100, auditDays: 90 };

const dayMs = 24 * 60 * 60 * 1_000;

/** Audit entries from before this time are deleted. */
export function auditSince(now: number, { auditDays }: KeptHistory): number {
  return Math.max(0, now - auditDays * dayMs);
}

/**
 * The number of the oldest release to keep when `next` is put in force.
 *
 * @param needed the numbers of releases that gray releases refer to.
 */
export function firstKeptRelease(next: bigint, needed: readonly bigint[], { releases }: KeptHistory): bigint {
  const oldest = next - BigInt(releases);
  return needed.reduce((least, number) => (number < least ? number : least), oldest < 0n ? 0n : oldest);
}
