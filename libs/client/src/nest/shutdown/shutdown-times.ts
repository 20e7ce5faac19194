import { durationMs } from '../../base/duration.js';
import { InvalidArgumentError } from '../../base/errors.js';
import { type Drain } from '../../concurrency/elections/live-leadership.js';
import { leaseTimes } from '../../lease/leases.js';
import { type ConclaveModuleOptions } from '../module/options.js';

/** The time limit for giving up the key, and for the handlers of a leadership whose drain was cut off. */
export const resignMs = 1_500;

/** The time limit for releasing locks, revoking leases and closing the connection. */
export const closeMs = 1_500;

/** Marks the options of a test's connection, whose locks must not outlast its module. */
export const closesWithDrain: unique symbol = Symbol.for('@conclave/client/nest/closes-with-drain');

/** True when the shutdown releases locks and leaderships even under running work. */
export function limitsKeysAtClose(options: ConclaveModuleOptions): boolean {
  return options.shutdown?.drain !== undefined || closesWithDrain in options;
}

/** The drain of the connection's leaders. @throws what {@link drainMsOf} throws. */
export function drainOf(options: ConclaveModuleOptions): Drain {
  return { ms: drainMsOf(options), limitsKey: options.shutdown?.drain !== undefined };
}

/**
 * How long the work of a connection may take to finish at shutdown, in milliseconds; default 8 s.
 *
 * @throws InvalidArgumentError when the whole shutdown could take longer than the TTL of its elections.
 */
export function drainMsOf(options: ConclaveModuleOptions): number {
  const { ttl } = options.elections ?? {};
  const { ttlMs } = leaseTimes(ttl === undefined ? {} : { ttl });
  const rest = resignMs + closeMs;
  const { drain } = options.shutdown ?? {};
  if (drain === undefined) return Math.min(8_000, Math.max(0, ttlMs - rest - 1));
  const drainMs = durationMs(drain, 'shutdown.drain');
  if (drainMs + rest < ttlMs) return drainMs;
  throw new InvalidArgumentError(
    `shutdown.drain: ${drainMs} ms, and ${rest} ms for the rest of the shutdown, are not less than the TTL of ${ttlMs} ms: ` +
      'use a shorter drain, or a longer elections.ttl',
  );
}
