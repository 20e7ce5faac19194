import { createClient } from '@conclave/client';
import { type MixRow } from '../mix/mix-row.js';
import { type MixTarget } from '../mix/mix-target.js';
import {
  type Acquire,
  competitors,
  contendedRates,
  distinctLockRate,
  lockRate,
  sdkLock,
} from './lock-loads.js';
import { steadyPutP99, steadyRate } from './put-loads.js';

/** The latency loads that the mix lacks, for `--only=profile`. */
export const profiledLoads: readonly Pick<MixRow, 'name' | 'run'>[] = [
  {
    name: 'SDK lock, uncontended',
    run: (target, { seconds }) => withLocks(target, 1, ([acquire]) => lockRate(acquire, seconds)),
  },
  {
    name: 'SDK lock, hand-offs',
    run: (target, { seconds }) =>
      withLocks(target, competitors, async (locks) => (await contendedRates(locks, seconds)).handOffs),
  },
  {
    name: 'SDK lock, distinct names',
    run: (target, { seconds }) => withLocks(target, 1, ([acquire]) => distinctLockRate(acquire, seconds)),
  },
  {
    name: 'put at a steady rate',
    run: (target, { seconds }) => steadyPutP99(target, 2 * seconds).then(() => steadyRate),
  },
];

/** Runs the load twice, because the profile covers only the second half of a run. */
async function withLocks(
  target: MixTarget,
  count: number,
  load: (locks: readonly Acquire[]) => Promise<number>,
): Promise<number> {
  const clients = Array.from({ length: count }, () => createClient(target.clientOptions));
  try {
    await load(clients.map(sdkLock));
    return await load(clients.map(sdkLock));
  } finally {
    await Promise.all(clients.map((client) => client.close()));
  }
}
