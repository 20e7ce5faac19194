import { firstValueFrom } from 'rxjs';
import { describe, expect, it, vi } from 'vitest';
import { FakeWorld } from '../testing/fake-client.js';
import { ConfigReader } from './config-reader.js';

/** Counts how often the inputs of a view are gathered during a start. */
async function looksAtStart(namespaces: number): Promise<number> {
  const looks = vi.spyOn(ConfigReader.prototype as unknown as { partsOf(): unknown }, 'partsOf');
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
