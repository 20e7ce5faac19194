// @slow
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { browserPath } from '../e2e/center/browser.js';
import { runSeed } from './run-seeds.js';
import { World } from './world.js';

const first = Number(process.env['CONCLAVE_SEED'] ?? 1);
const seeds = Array.from({ length: process.env['CONCLAVE_FULL'] === '1' ? 200 : 8 }, (_, at) => first + at);

describe.skipIf(browserPath === undefined)('two users of the console', { timeout: 180_000 }, () => {
  let world: World;
  beforeAll(async () => {
    world = await World.open();
  }, 180_000);
  afterAll(() => world?.close());

  it.for(seeds)('lose no edit, and see what a fresh page shows, with seed %i', async (seed) => {
    const { performed, failure } = await runSeed(world, seed);
    expect(failure?.report).toBeUndefined();
    expect(performed.length).toBeGreaterThan(2);
  });

  it('are noticed to overwrite each other if edits have no condition, with a fixed seed', async () => {
    for (const { page } of world.users) {
      await page.route('**/draft', (route) => {
        const { seenValues: _, ...edit } = route.request().postDataJSON();
        return route.continue({ postData: edit });
      });
    }
    const { failure } = await runSeed(world, -1, [
      'typeInCell',
      'other typeInCell',
      'other leaveCell',
      'other awaitSaves',
      'leaveCell',
    ]);
    expect(failure?.kind, failure?.report).toBe('overwritten');
  });
});
