import { createClient } from '@conclave/client';
import { type MixRow } from '../mix/mix-row.js';
import { type MixTarget } from '../mix/mix-target.js';
import { type Acquire, competitors, contendedRates, lockRate, sdkLock } from './lock-loads.js';
import { steadyPutP99, steadyRate } from './put-loads.js';

/** The latency loads that the mix lacks, for `--only=profile`. The profile omits the first half, which warms up. */
export const profiledLoads: readonly Pick<MixRow, 'name' | 'run'>[] = [
  {
    name: 'SDK lock, uncontended',
    run: (target, { seconds }) => withLocks(target, 1, ([acquire]) => lockRate(acquire, 2 * seconds)),
  },
  {
    name: 'SDK lock, hand-offs',
    run: (target, { seconds }) =>
      withLocks(target, competitors, async (locks) => (await contendedRates(locks, 2 * seconds)).handOffs),
  },
  {
    name: 'put at a steady rate',
    run: (target, { seconds }) => steadyPutP99(target, 2 * seconds).then(() => steadyRate),
  },
];

async function withLocks(
  target: MixTarget,
  count: number,
  load: (locks: readonly Acquire[]) => Promise<number>,
): Promise<number> {
  const clients = Array.from({ length: count }, () => createClient(target.clientOptions));
  try {
    return await load(clients.map(sdkLock));
  } finally {
    await Promise.all(clients.map((client) => client.close()));
  }
}
