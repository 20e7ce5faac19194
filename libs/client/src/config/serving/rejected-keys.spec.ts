import { describe, expect, it } from 'vitest';
import { FakeWorld } from '../../testing/fake-client.js';
import { configClass } from '../model/config-class.js';

const Limits = configClass<{ max: number }>({
  name: 'Limits',
  keys: 'limits/',
  properties: { max: { default: 1, parse: Number } },
  validate: ({ max }) =>
    typeof max === 'number' && max <= 10 ? { value: { max } } : { violations: ['max: must be at most 10'] },
});

async function put(world: FakeWorld, key: string, value: string): Promise<void> {
  world.store.putKey(key, value);
  await world.clock.settle();
}

describe('an invalid value of a plain key', () => {
  it('causes one warning of a config class, and another only after a valid value', async () => {
    const world = new FakeWorld();
    const ref = await world.client().config.ref(Limits);
    await put(world, 'limits/max', '99');
    await put(world, 'limits/other', 'a');
    expect(ref.value).toEqual({ max: 1 });
    expect(world.warnings).toMatchObject([
      { code: 'release-rejected', message: expect.stringMatching(/^Limits .*'limits\/'.*at most 10/) },
    ]);
    await put(world, 'limits/max', '2');
    await put(world, 'limits/max', '99');
    expect(world.warnings).toHaveLength(2);
  });

  it('causes a warning of value$ that does not quote the value', async () => {
    const world = new FakeWorld();
    const codec = { decode: (bytes: Uint8Array): unknown => JSON.parse(Buffer.from(bytes).toString()) };
    world.client().config.value$('login', { codec, default: null }).subscribe();
    await world.clock.settle();
    await put(world, 'login', 'hunter2');
    expect(world.warnings).toMatchObject([
      { code: 'release-rejected', message: expect.stringContaining("'login'") },
    ]);
    expect(world.warnings[0]?.message).not.toContain('hunter2');
  });
});
