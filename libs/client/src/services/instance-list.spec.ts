import { describe, expect, it } from 'vitest';
import { type StateEntry } from '../watch/state.js';
import { InstanceList } from './instance-list.js';
import { type ServiceInstance } from './instance.js';

class Registry {
  readonly entries = new Map<string, StateEntry<ServiceInstance>>();
  private readonly list = new InstanceList(false);
  looks = 0;

  change(keys: readonly string[], to: 'healthy' | 'ill' | 'gone'): readonly ServiceInstance[] | undefined {
    for (const key of keys) {
      const look = (): string => (this.looks++, key);
      const value = {
        service: 's',
        address: '',
        metadata: {},
        healthy: to === 'healthy',
        get id() {
          return look();
        },
      };
      if (to === 'gone') this.entries.delete(key);
      else this.entries.set(key, { key, value, modRevision: 1n });
    }
    return this.list.after({ entries: this.entries, changed: new Set(keys) });
  }
}

const ids = (count: number, from = 0): string[] =>
  Array.from({ length: count }, (_, at) => String(((from + at) * 37) % 1_009));

describe('a list of instances', () => {
  it('looks at a dozen of 1,000 instances when one joins, and leaves the list before as it was', () => {
    const registry = new Registry();
    const before = registry.change(ids(1_000), 'healthy');
    registry.looks = 0;
    expect(registry.change(['55a'], 'healthy')?.length).toBe(1_001);
    expect(registry.looks).toBeLessThanOrEqual(12);
    expect(before?.length).toBe(1_000);
  });

  it('has the healthy instances by id after few and many changes', () => {
    const registry = new Registry();
    let list = registry.change([], 'healthy');
    for (let step = 0; step < 60; step++) {
      const to = step % 2 === 0 ? 'healthy' : step % 4 === 1 ? 'ill' : 'gone';
      list = registry.change(ids((step * 7) % 45, (step * 11) % 50), to) ?? list;
      const healthy = [...registry.entries.values()].filter(({ value }) => value.healthy);
      expect(list?.map(({ id }) => id)).toEqual(healthy.map(({ key }) => key).sort());
    }
    expect(registry.change(['unlisted'], 'ill')).toBeUndefined();
  });
});
