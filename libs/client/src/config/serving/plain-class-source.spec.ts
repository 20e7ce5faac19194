import { describe, expect, it } from 'vitest';
import { outcomeOf } from '../../testing/outcome.js';
import { configClass } from '../model/config-class.js';
import { FakeCenter } from '../testing/fake-center.js';

const Limits = configClass<{ max: number }>({
  name: 'Limits',
  keys: 'limits/',
  properties: { max: { default: 1, parse: Number } },
  validate: ({ max }) =>
    typeof max === 'number' && max <= 10 ? { value: { max } } : { violations: ['max: must be at most 10'] },
});

describe('a class of plain keys during an outage', () => {
  it("starts with its defaults in the mode 'defaults', and gets the keys later", async () => {
    const center = new FakeCenter();
    center.store.putKey('limits/max', '5');
    center.store.partition();
    const { config } = center.client({ start: { mode: 'defaults' } });
    const [ref] = await Promise.all([config.ref(Limits), center.clock.advance(5_000)]);
    expect([ref.value, ref.freshness.kind]).toEqual([{ max: 1 }, 'stale']);
    center.store.heal();
    await center.clock.advance(5_000);
    expect([ref.value, ref.freshness.kind]).toEqual([{ max: 5 }, 'live']);
  });

  it.each(['allow-cached', 'require-live'] as const)("does not start in the mode '%s'", async (mode) => {
    const center = new FakeCenter();
    center.store.partition();
    const outcome = outcomeOf(center.client({ start: { mode } }).config.ref(Limits));
    await center.clock.advance(5_000);
    expect(outcome.error?.code).toBe('config-unavailable');
  });
});
