import { type KvStore } from '../base/kv-store.js';
import { type Clock, nodeRuntime } from '../base/runtime.js';
import { readTtl } from '../lease/adoption.js';

/** A report's lease, as the main thread shares it with the standby thread. */
export interface SharedLease {
  readonly id: bigint;
  /** Shared memory with the {@link slots}, in milliseconds of the {@link processClock}. */
  readonly times: BigInt64Array;
}

export const slots = {
  /** When the main thread's next renewal is overdue. {@link never} once the lease has ended. */
  overdueAt: 0,
  /** When the standby thread sent its last acknowledged renewal. {@link never} before the first. */
  renewedAt: 1,
} as const;
export const never = -1n;

/** Its monotonic time has the same origin in every thread. */
export const processClock: Clock = {
  ...nodeRuntime.clock,
  monotonic: () => Number(process.hrtime.bigint() / 1_000n) / 1_000,
};

const pollMs = 500;
const renewalIntervalMs = 3_000;

/**
 * Renews a lease whenever the main thread has not, until `endsAt`.
 *
 * @param connect is called for each renewal.
 */
export async function renewWhileBlocked(
  { id, times }: SharedLease,
  endsAt: number,
  clock: Clock,
  connect: () => Promise<KvStore>,
): Promise<void> {
  const renew = async (): Promise<bigint> => readTtl(await connect(), clock, id, {});
  const pause = (ms: number): Promise<void> => new Promise((resolve) => clock.setTimer(ms, resolve, true));
  for (let now = clock.monotonic(); now < endsAt; now = clock.monotonic()) {
    const overdueAt = Atomics.load(times, slots.overdueAt);
    if (overdueAt === never) return;
    const ttl = now < overdueAt ? undefined : await renew().catch(() => undefined);
    if (ttl !== undefined && ttl <= 0n) return;
    if (ttl !== undefined) Atomics.store(times, slots.renewedAt, BigInt(Math.floor(now)));
    await pause(ttl === undefined ? pollMs : now + renewalIntervalMs - clock.monotonic());
  }
}
