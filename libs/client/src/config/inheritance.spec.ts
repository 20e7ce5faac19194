import { decodeInstance, instanceKey } from '@conclave/config-model';
import { describe, expect, it } from 'vitest';
import { configClass } from './model/config-class.js';
import { type ConfigOptions } from './model/config-options.js';
import { type Draft, FakeCenter } from './testing/fake-center.js';

type Graph = Readonly<Record<string, readonly string[]>>;

/** Each namespace has one value, named after itself. */
const draftOf = (name: string, bases: readonly string[] = []): Draft => ({
  content: `${name}: 1`,
  extends: bases.map((base) => `shop/${base}`),
});

function centerWith(graph: Graph): FakeCenter {
  const center = new FakeCenter();
  for (const [name, bases] of Object.entries(graph)) center.publish({ [name]: draftOf(name, bases) });
  return center;
}

/** The value names of every view that the application receives. */
function viewsOf(center: FakeCenter, options?: Partial<ConfigOptions>): string[] {
  const seen: string[] = [];
  const top$ = center.client(options).config.document$('top');
  top$.subscribe(({ values }) => seen.push([...values.keys()].sort().join(' ')));
  return seen;
}

const longChain = Array.from({ length: 30 }, (_, at) => [`n${at}`, [`n${at + 1}`]] as const);

describe.each<[string, Graph, string]>([
  ['a chain', { top: ['a'], a: ['b'], b: [] }, 'a top'],
  ['a long chain', { top: ['n0'], ...Object.fromEntries(longChain) }, 'n0 top'],
  ['a diamond', { top: ['a', 'b'], a: ['c'], b: ['c'], c: ['d'], d: [] }, 'a b top'],
  ['a cycle through the namespace', { top: ['a'], a: ['b'], b: ['top'] }, 'a top'],
  ['a cycle among the bases', { top: ['a'], a: ['b'], b: ['c'], c: ['a'] }, 'a top'],
])('with %s, every view has the values of the direct bases', (_, graph, expected) => {
  it('from the store, and then from the cache', async () => {
    const center = centerWith(graph);
    const live = viewsOf(center);
    await center.clock.advance(2_000);
    center.store.partition();
    const cached = viewsOf(center);
    await center.clock.advance(6_000);
    expect({ live, cached }).toEqual({ live: [expected], cached: [expected] });
  });

  it('when a later release adds the link', async () => {
    const center = centerWith({ ...graph, top: [] });
    const seen = viewsOf(center);
    await center.clock.advance(2_000);
    center.publish({ top: draftOf('top', graph['top']) });
    await center.clock.advance(2_000);
    expect(seen).toEqual(['top', expected]);
  });
});

it('a base release that a config class rejects does not replace the cached one', async () => {
  const Limits = configClass<object>({
    name: 'Limits',
    namespace: 'top',
    validate: (value) => (value['a'] === 1 ? { value } : { violations: ['a: must be 1'] }),
  });
  const center = centerWith({ top: ['a'], a: [] });
  void center.client().config.ref(Limits);
  await center.clock.advance(2_000);
  center.publish({ a: { content: 'a: 2' } });
  await center.clock.advance(2_000);
  center.store.partition();
  const cached = center.client().config.ref(Limits);
  await center.clock.advance(6_000);
  expect((await cached).value).toEqual({ a: 1, top: 1 });
});

describe('while a dependent rejects its own release, the cached copy of a shared base', () => {
  const classOf = (namespace: string) =>
    configClass<Record<string, unknown>>({
      name: namespace,
      namespace,
      validate: (value) =>
        value['top'] === 'bad' || (value['top'] === 1 && value['a'] === 'new only')
          ? { violations: ['unsupported'] }
          : { value },
    });
  const badTop = { top: { content: 'top: bad', extends: ['shop/a'] } };

  it.each<[string, Record<string, Draft>[], number]>([
    ['follows its releases', [badTop, { a: { content: 'a: 2' } }], 2],
    ['stays if the cached dependent rejects the new one', [badTop, { a: { content: 'a: new only' } }], 1],
    ['stays if both were released together', [{ ...badTop, a: { content: 'a: 2' } }], 1],
  ])('%s', async (_, releases, a) => {
    const center = centerWith({ top: ['a'], other: ['a'], a: [] });
    const start = () => {
      const { config } = center.client();
      return Promise.all(['top', 'other'].map((name) => config.ref(classOf(name))));
    };
    void start();
    await center.clock.advance(2_000);
    for (const release of releases) {
      center.publish(release);
      await center.clock.advance(2_000);
    }
    center.store.partition();
    const cached = start();
    await center.clock.advance(6_000);
    expect((await cached).map(({ value }) => value)).toEqual([
      { a, top: 1 },
      { a, other: 1 },
    ]);
  });
});

describe('the report names inherited values that are', () => {
  async function reportOf(center: FakeCenter) {
    await center.clock.advance(2_000);
    const entry = await center.world
      .client()
      .kv.get(instanceKey({ env: 'dev', app: 'shop', instance: 'pod-1' }));
    return decodeInstance(entry?.text ?? '').namespaces.get('shop/top');
  }

  it('missing, until the base is released', async () => {
    const center = centerWith({ top: ['a'] });
    viewsOf(center, { report: true });
    expect(await reportOf(center)).toMatchObject({
      state: 'applied',
      error: 'values inherited from shop/a are missing, because it has no release',
      extends: new Map([['shop/a', { release: 0n, sha256: '', error: 'it has no release' }]]),
    });
    center.publish({ a: draftOf('a') });
    expect(await reportOf(center)).not.toHaveProperty('error');
  });

  it('out of date, because the newest release of the base cannot be parsed', async () => {
    const center = centerWith({ top: ['a'], a: [] });
    viewsOf(center, { report: true });
    await center.clock.advance(2_000);
    center.publish({ a: { content: 'a: [', unchecked: true } });
    const report = await reportOf(center);
    expect(report?.error).toContain('shop/a are out of date, because its release 3 was rejected');
    expect(report?.extends?.get('shop/a')?.release).toBe(2n);
  });
});
