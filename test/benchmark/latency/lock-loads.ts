import { randomUUID } from 'node:crypto';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { type ConclaveClient } from '@conclave/client';
import { perSecond } from '../sdk/loads.js';

/** Waits for the named lock on behalf of one client. Resolves with the function that releases it. */
export type Acquire = (name: string) => Promise<() => Promise<unknown>>;

/** The number of clients that compete for one lock. */
export const competitors = 10;

export function sdkLock(client: ConclaveClient): Acquire {
  return async (name) => {
    const handle = await client.locks.mutex(name).acquire();
    return () => handle.release();
  };
}

/** Cycles of acquire and release per second, one after the other. */
export function lockRate(acquire: Acquire, seconds: number): Promise<number> {
  return perSecond(async () => (await acquire('uncontended'))(), 1, seconds);
}

/** Cycles per second of 100 concurrent callers. Each name is used once, like that of an invoice. */
export function distinctLockRate(acquire: Acquire, seconds: number): Promise<number> {
  return perSecond(async () => (await acquire(`invoice/${randomUUID()}`))(), 100, seconds);
}

/**
 * How often per second one lock is acquired while all clients compete for it, and how often it passes to another
 * client. The two differ for a lock without a queue, which its last holder usually acquires again.
 *
 * @throws when two clients hold the lock at once.
 */
export async function contendedRates(
  clients: readonly Acquire[],
  seconds: number,
): Promise<{ handOffs: number; acquisitions: number }> {
  const end = performance.now() + seconds * 1000;
  let [handOffs, acquisitions, holders] = [0, 0, 0];
  let previous: number | undefined;
  const compete = async (client: number): Promise<void> => {
    const release = await clients[client]('contended');
    if (++holders > 1) throw new Error('two clients hold the lock at once');
    if (performance.now() < end) {
      acquisitions++;
      if (previous !== undefined && previous !== client) handOffs++;
    }
    previous = client;
    // Holding the lock for one event loop turn makes a second holder visible.
    await nextTurn();
    holders--;
    await release();
  };
  await perSecond(compete, clients.length, seconds);
  return { handOffs: handOffs / seconds, acquisitions: acquisitions / seconds };
}
