import { expect, it } from 'vitest';
import { type Acquire, contendedRates } from './lock-loads.js';

const grantAtOnce: Acquire = () => Promise.resolve(() => Promise.resolve());

it('rejects a lock that has two holders', async () => {
  await expect(contendedRates([grantAtOnce, grantAtOnce], 0.5)).rejects.toThrow('two clients hold the lock');
});

it('does not count a repeated acquisition as a hand-off', async () => {
  const { handOffs, acquisitions } = await contendedRates([grantAtOnce], 0.5);
  expect(handOffs).toBe(0);
  expect(acquisitions).toBeGreaterThan(0);
});
