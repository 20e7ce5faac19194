import {
  type Instance,
  instanceState,
  type InstanceNamespace,
  type InstancePage,
} from '@conclave/center-api';
import { describe, expect, it } from 'vitest';
import { pageOf } from './instance-page.js';
import { summarizeReaders } from './reader-summary.js';

const main = { app: 'shop', namespace: 'main' };

function pod(at: number, running: Partial<InstanceNamespace> = {}, more: Partial<Instance> = {}): Instance {
  const namespaces = [{ ...main, state: 'applied', release: '1', ...running } as const];
  const labels = { zone: at % 2 === 0 ? 'a' : 'b' };
  return {
    env: 'prod',
    app: 'shop',
    instance: `pod-${at}`,
    sdk: '0.6.0',
    labels,
    startedAt: at,
    state: instanceState({ namespaces, ...more }),
    namespaces,
    ...more,
  };
}

const healthy = (length: number) => Array.from({ length }, (_, at) => pod(at));
const names = ({ items }: InstancePage) => items.map(({ instance }) => instance);
const fleet = [
  ...healthy(120),
  pod(120, { overridden: ['size'] }),
  pod(121, {}, { missingSince: 7 }),
  pod(122, { state: 'rejected', error: 'too large' }),
];

describe('a page of instances', () => {
  it('begins with the problems of the whole fleet, and counts all of it', () => {
    const page = pageOf(fleet, { limit: 5 });
    expect(names(page)).toEqual(['pod-122', 'pod-121', 'pod-120', 'pod-0', 'pod-1']);
    expect(page).toMatchObject({
      total: 123,
      counts: { all: 123, rejected: 1, missing: 1, overridden: 1, pending: 0 },
      states: [
        { state: 'rejected', count: 1 },
        { state: 'missing', missingSince: 7 },
        { state: 'up-to-date', count: 121, instances: ['pod-0', 'pod-1', 'pod-2', 'pod-3', 'pod-4'] },
      ],
    });
  });

  it('reaches every instance once, and returns the last page for an offset past the end', () => {
    const all = [0, 50, 100].flatMap((offset) => names(pageOf(fleet, { offset })));
    expect(all.toSorted()).toEqual(fleet.map(({ instance }) => instance).sort());
    expect(pageOf(fleet, { offset: 900 }).offset).toBe(100);
    expect(pageOf([], { offset: 900 })).toMatchObject({ offset: 0, items: [] });
  });

  it('filters, searches and sorts before the limit', () => {
    expect(names(pageOf(fleet, { show: 'overridden', limit: 1 }))).toEqual(['pod-120']);
    const found = pageOf(fleet, { search: ' ZONE=b  pod-11', sort: 'started', limit: 2 });
    expect([names(found), found.total, found.counts.all]).toEqual([['pod-119', 'pod-117'], 6, 123]);
  });

  it('follows the selected instance, and returns it although the filter excludes it', () => {
    expect(pageOf(fleet, { selected: 'shop/pod-47' })).toMatchObject({
      offset: 50,
      selected: { previous: 'shop/pod-46', next: 'shop/pod-48' },
    });
    expect(pageOf(fleet, { selected: 'shop/pod-47', show: 'missing' }).selected?.instance).toBe(fleet[47]);
    expect(pageOf(fleet, { selected: 'shop/gone' })).not.toHaveProperty('selected');
  });
});

describe('the readers of a namespace', () => {
  it('are grouped, and include those that use it as a base', () => {
    const heir = pod(9, { namespace: 'heir', extends: [{ ...main, state: 'pending' }] }, { app: 'cart' });
    expect(summarizeReaders([...healthy(20), heir, pod(99, { namespace: 'other' })], [main])).toMatchObject({
      total: 21,
      apps: ['cart', 'shop'],
      groups: [{ count: 1, first: { app: 'cart' } }, { count: 20 }],
      labelGroupCount: 3,
    });
  });

  it('keep a rejection when there are too many groups', () => {
    const distinct = Array.from({ length: 300 }, (_, at) => pod(at, { overridden: [`key${at}`] }));
    const { groups } = summarizeReaders([...distinct, pod(300, { state: 'rejected' })], [main]);
    expect([groups.length, groups[0]?.instances]).toEqual([200, ['pod-300']]);
  });
});

it.each([
  ['a page', (all: readonly Instance[]) => pageOf(all, {})],
  ['the readers', (all: readonly Instance[]) => summarizeReaders(all, [main])],
])('the response for %s does not grow with the fleet', (_, respond) => {
  const [small = 0, large = 0] = [500, 5_000].map((size) => JSON.stringify(respond(healthy(size))).length);
  expect(large - small).toBeLessThan(10);
});
