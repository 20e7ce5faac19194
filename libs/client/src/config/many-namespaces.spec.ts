import { firstValueFrom } from 'rxjs';
import { describe, expect, it, vi } from 'vitest';
import { nextTurn } from '../base/runtime.js';
import { FakeWorld } from '../testing/fake-client.js';
import { LayerSources } from './receiving/layer-sources.js';
import { FakeCenter } from './testing/fake-center.js';

/** Counts how often the inputs of a view are gathered during a start. */
async function looksAtStart(namespaces: number): Promise<number> {
  const looks = vi.spyOn(LayerSources.prototype, 'partsOf');
  const world = new FakeWorld();
  const { config } = world.client('', world.clock, { app: 'shop', cache: false, report: false });
  await Promise.all(
    Array.from({ length: namespaces }, (_, at) => firstValueFrom(config.document$(`part-${at}`))),
  );
  await world.clock.settle();
  const { length } = looks.mock.calls;
  looks.mockRestore();
  return length;
}

describe('a start with many namespaces', () => {
  it('looks at each namespace as often as a start with few does', async () => {
    expect(await looksAtStart(30)).toBeLessThanOrEqual(10 * (await looksAtStart(3)));
  });
});

describe('a long YAML document', () => {
  it.each([false, true])(
    'is parsed over many turns, before the next release (fetched: %s)',
    async (byReference) => {
      const center = new FakeCenter();
      center.publish({ a: { content: 'v: 1' } });
      const releases: string[] = [];
      center
        .client()
        .config.document$('a')
        .subscribe((view) => releases.push(view.release));
      await center.clock.settle();
      let nowMs = 0;
      vi.spyOn(center.clock, 'monotonic').mockImplementation(() => (nowMs += 10));
      const content = Array.from({ length: 300 }, (_, at) => `v${at}: 2\n`).join('');
      center.publish({ a: { content, byReference } });
      center.publish({ a: { content: 'v: 3' } });
      await center.clock.settle();
      expect(releases).toEqual(['1']);
      while (!releases.includes('3')) await nextTurn();
      expect(releases).toEqual(['1', '2', '3']);
    },
  );
});
