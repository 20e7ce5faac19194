import { parseDuration } from '@conclave/config-model';
import { InvalidArgumentError } from './errors.js';

/** A span of time: a number of milliseconds, or a string with units (`'250ms'`, `'15s'`, `'1h30m'`, `'7d'`). */
export type Duration =
  | number
  | `${number}${'ms' | 's' | 'm' | 'h' | 'd'}`
  | `${number}${'s' | 'm' | 'h' | 'd'}${number}${'ms' | 's' | 'm' | 'h'}`;

/**
 * The duration in milliseconds.
 *
 * @param option the name of the option, for the message.
 * @throws InvalidArgumentError when it is negative, not finite, or not a number with a known unit.
 */
export function durationMs(value: Duration, option: string): number {
  const ms = typeof value === 'number' ? value : (parseDuration(String(value)) ?? Number.NaN);
  if (!Number.isFinite(ms) || ms < 0) {
    throw new InvalidArgumentError(
      `${option}: ${String(value)} is not a duration; pass milliseconds as a number, or a string such as '250ms', '15s', '1h30m', '7d'`,
    );
  }
  return ms;
}
