import { decodeInstance, instanceKey } from '@conclave/config-model';
import { describe, expect, it } from 'vitest';
import { configClass } from '../model/config-class.js';
import { type DocumentView } from '../model/document-view.js';
import { type Draft, FakeCenter } from '../testing/fake-center.js';
import { type ConfigValidator } from '../model/config-validator.js';

function numbered(namespace: string) {
  return configClass<{ n: number }>({
    name: namespace.toUpperCase(),
    namespace,
    validate: ({ n }) => (typeof n === 'number' ? { value: { n } } : { violations: ['n: must be a number'] }),
  });
}
const A = numbered('a');
const B = numbered('b');
const n = (value: unknown): Draft => ({ content: `n: ${String(value)}` });

async function start(center: FakeCenter) {
  const client = center.client({ report: true });
  const refs = Promise.all([client.config.ref(A), client.config.ref(B)]);
  await center.clock.advance(2_000);
  const [a, b] = await refs;
  return { client, values: () => [a.value.n, b.value.n] };
}

async function release(center: FakeCenter, drafts: Record<string, Draft>): Promise<void> {
  center.publish(drafts);
  await center.clock.advance(2_000);
}

async function reported(center: FakeCenter) {
  const entry = await center.world
    .client()
    .kv.get(instanceKey({ env: 'dev', app: 'shop', instance: 'pod-1' }));
  return Object.fromEntries(decodeInstance(entry?.text ?? '').namespaces);
}

describe('a release of several namespaces', () => {
  it.each<[string, Draft]>([
    ['a class rejects', n('two')],
    ['cannot be parsed', { content: 'n: [', unchecked: true }],
    [
      'cannot be decrypted',
      { content: 'n: 2\npassword: enc:v1:k1:AAAAAAAAAAAAAAAA:AAAAAAAAAAAAAAAAAAAAAAAA' },
    ],
  ])('is not applied while one document %s, and is applied with the correction', async (_, bad) => {
    const center = new FakeCenter();
    center.publish({ a: n(1), b: n(1) });
    const { client, values } = await start(center);
    const seen: unknown[] = [];
    client.config.document$('a').subscribe(({ tree }) => seen.push(tree['n']));
    await release(center, { a: n(2), b: bad });
    expect(values()).toEqual([1, 1]);
    expect(await reported(center)).toMatchObject({
      'shop/a': {
        state: 'rejected',
        release: 2n,
        error: expect.stringContaining('with shop/b') as string,
        quoted: ['shop/a', 'shop/b'],
      },
      'shop/b': { state: 'rejected', release: 2n, quoted: ['shop/b'] },
    });
    await release(center, { b: n('three') });
    expect(values()).toEqual([1, 1]);
    await release(center, { b: n(4) });
    expect(values()).toEqual([2, 4]);
    expect(seen).toEqual([1, 2]);
    expect(await reported(center)).toMatchObject({ 'shop/a': { state: 'applied' } });
  });

  it('does not hold back a later release of one of its namespaces', async () => {
    const center = new FakeCenter();
    center.publish({ a: n(1), b: n(1) });
    const { values } = await start(center);
    await release(center, { a: n(2), b: n('two') });
    await release(center, { a: n(3) });
    expect(values()).toEqual([3, 1]);
  });

  it('is rejected as a whole when a dependent rejects its base', async () => {
    const center = new FakeCenter();
    center.publish({ base: n(1), a: n(1), b: { content: 'x: 1', extends: ['shop/base'] } });
    const { values } = await start(center);
    await release(center, { a: n(2), base: n('two') });
    expect(values()).toEqual([1, 1]);
  });

  it('stays rejected as a whole over restarts', async () => {
    const center = new FakeCenter();
    center.publish({ a: n(1), b: n(1) });
    let running = await start(center);
    await release(center, { a: n(2), b: n('two') });
    for (let restart = 0; restart < 2; restart += 1) {
      await running.client.close();
      running = await start(center);
      expect(running.values()).toEqual([1, 1]);
    }
    await release(center, { b: n(3) });
    expect(running.values()).toEqual([2, 3]);
  });
});

describe('a validator', () => {
  const equal: ConfigValidator = (documents) =>
    documents.get('a')?.tree['n'] === documents.get('b')?.tree['n'] ? [] : ['a and b differ'];

  async function validated(center: FakeCenter, validator: ConfigValidator) {
    const client = center.client({ report: true });
    client.config.addValidator(validator, { timeout: '5s' });
    const seen: unknown[] = [];
    for (const name of ['a', 'b']) client.config.document$(name).subscribe();
    client.config.snapshot$().subscribe((views) => seen.push([...views.values()].map(valueOf)));
    await center.clock.advance(2_000);
    return { client, seen };
  }
  const valueOf = ({ tree }: DocumentView): unknown => tree['n'];

  it('sees all namespaces, and its rejection is reported, not cached, and ends with a correction', async () => {
    const center = new FakeCenter();
    center.publish({ a: n(1), b: n(1) });
    const first = await validated(center, equal);
    await release(center, { a: n(2) });
    expect(first.seen).toEqual([[1, 1]]);
    expect(await reported(center)).toMatchObject({
      'shop/a': { state: 'rejected', error: 'a and b differ', running: { release: 1n } },
    });
    await first.client.close();
    const second = await validated(center, equal);
    await release(center, { b: n(2) });
    expect(second.seen).toEqual([
      [1, 1],
      [2, 2],
    ]);
  });

  it('delays a release, is cancelled by a newer one, and rejects at its timeout', async () => {
    const center = new FakeCenter();
    center.publish({ a: n(1), b: n(1) });
    const calls: { signal: AbortSignal; resolve: (violations: string[]) => void }[] = [];
    const { seen } = await validated(center, (documents, { signal }) =>
      documents.get('a')?.release === '1' ? [] : new Promise((resolve) => calls.push({ signal, resolve })),
    );
    await release(center, { a: n(2) });
    await release(center, { b: n(3) });
    expect(calls.map(({ signal }) => signal.aborted)).toEqual([true, false]);
    calls[0]?.resolve([]);
    await center.clock.settle();
    expect(seen).toEqual([[1, 1]]);
    calls[1]?.resolve([]);
    await center.clock.settle();
    expect(seen.at(-1)).toEqual([2, 3]);
    await release(center, { a: n(4) });
    await center.clock.advance(6_000);
    expect(seen).toHaveLength(2);
    expect((await reported(center))['shop/a']?.error).toBe('the validator did not finish within 5000 ms');
  });

  it('that throws or returns no list rejects the first documents', async () => {
    for (const validator of [() => Promise.reject(new Error('broken')), () => true]) {
      const center = new FakeCenter();
      center.publish({ a: n(1), b: n(1) });
      const { seen } = await validated(center, validator as unknown as ConfigValidator);
      expect(seen).toEqual([[]]);
      expect((await reported(center))['shop/a']?.state).toBe('rejected');
    }
  });
});
