const delaysMs = [5_000, 30_000, 120_000];
const delayMaxMs = 600_000;
export const ageMaxMs = 24 * 3_600_000;
/** Also bounds the retries of an event from a center whose clock is ahead. */
const attemptsMax = 150;
const attemptsMin = 3;
const retryAfterMaxMs = 3_600_000;

/** This response is not retried, and stops the webhook until a test succeeds. */
export const goneStatus = 410;

/** Reads seconds or an HTTP date. Undefined if the header is missing, malformed or in the past. */
export function parseRetryAfter(header: string | undefined, now: number): number | undefined {
  if (header === undefined) return undefined;
  const ms = /^\d+$/.test(header) ? Number(header) * 1_000 : Date.parse(header) - now;
  return ms > 0 ? Math.min(Math.ceil(ms), retryAfterMaxMs) : undefined;
}

/**
 * The delay before the next attempt; undefined when the event is dropped. The limit is the event's age, so
 * the backlog of an unreachable receiver stays bounded too.
 *
 * @param failures the number of failed attempts, at least 1.
 */
export function retryDelayMs(failures: number, ageMs: number, retryAfterMs = 0): number | undefined {
  if (failures >= attemptsMax || (failures >= attemptsMin && ageMs >= ageMaxMs)) return undefined;
  return Math.max(delaysMs[failures - 1] ?? delayMaxMs, retryAfterMs);
}
