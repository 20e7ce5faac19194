import { expect, it } from 'vitest';
import { fleetOf, harmlessStops, stopOf, timesToStop } from '../../testing/simulated-rollouts.js';
import { Draws } from '../../testing/simulated-traffic.js';

it('stops at most 2% of harmless rollouts, with uneven load, cold and sick canaries, bursts and outages', async () => {
  expect((await harmlessStops(1, 100)).length).toBeLessThanOrEqual(2);
});

it('stops 95% of the canaries that fail a fifth of 20 requests a second, within 30 s', async () => {
  expect((await timesToStop(1, 60))[56]).toBeLessThanOrEqual(30_000);
});

it('would stop a canary that was already failing, if its past were lost', async () => {
  const sickFleet = () => {
    const fleet = fleetOf(new Draws(1), [20, 20, 20], 0);
    fleet[0]!.troubles.push({ from: -Infinity, to: Infinity, failing: 0.3, status: 500, slowdown: 1 });
    return fleet;
  };
  expect(await stopOf(sickFleet(), 60_000)).toBeUndefined();
  expect(await stopOf(sickFleet(), 60_000, false)).toMatchObject({ signal: 'server-errors' });
});
