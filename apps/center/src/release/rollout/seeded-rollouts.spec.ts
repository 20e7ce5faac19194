import { afterEach, describe, expect, it, vi } from 'vitest';
import { RolloutSimulation } from '../../testing/rollout-simulation.js';
import { type Reader, Readers } from './readers.js';
import { RolloutEndings } from './rollout-endings.js';

const seeds = Array.from({ length: process.env['CONCLAVE_FULL'] === '1' ? 200 : 8 }, (_, seed) => seed);

async function violationsOf(seed: number): Promise<readonly string[]> {
  const simulation = new RolloutSimulation(seed);
  await simulation.run();
  return simulation.violations;
}

afterEach(() => void vi.restoreAllMocks());

describe('rollouts under faults', () => {
  it.each(seeds)('promotes only what is healthy, and no instance sees a mix (seed %i)', async (seed) => {
    expect(await violationsOf(seed)).toEqual([]);
  });

  it('finds a planted bug: a driver that ignores health', async () => {
    const prototype = Readers.prototype as unknown as { read: (report: unknown) => Reader | undefined };
    const { read } = prototype;
    vi.spyOn(prototype, 'read').mockImplementation(function (this: Readers, report) {
      const reader = read.call(this, report);
      return reader && { ...reader, health: undefined };
    });
    expect(await violationsOf(1)).toContainEqual(expect.stringContaining('unhealthy was promoted'));
  });

  it('finds a planted bug: an abort that leaves one namespace behind', async () => {
    const prototype = RolloutEndings.prototype as { abort: RolloutEndings['abort'] };
    const { abort } = prototype;
    vi.spyOn(prototype, 'abort').mockImplementation(function (
      this: RolloutEndings,
      { row, revision },
      ...rest
    ) {
      return abort.call(this, { row: { ...row, documents: row.documents.slice(0, 1) }, revision }, ...rest);
    });
    expect(await violationsOf(1)).toContainEqual(expect.stringContaining('a mix of namespaces'));
  });
});
