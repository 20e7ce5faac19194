import { type Duration, durationMs } from '../../base/duration.js';
import { InvalidArgumentError } from '../../base/errors.js';

/** The time that a function gets to end after its signal has aborted. */
export const defaultAbortGraceMs = 5_000;

/** Undefined without a limit. @throws InvalidArgumentError */
export function maxHoldMsOf(maxHold: Duration | undefined): number | undefined {
  const limitMs = maxHold === undefined ? undefined : durationMs(maxHold, 'maxHold');
  if (limitMs === 0) throw new InvalidArgumentError('maxHold: must be greater than 0; omit it for no limit');
  return limitMs;
}
