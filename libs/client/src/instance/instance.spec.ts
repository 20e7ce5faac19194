import { decodeInstance, type InstanceRow, grayKey, instanceKey } from '@conclave/config-model';
import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { configClass } from '../config/model/config-class.js';
import { sdkVersion } from '../base/sdk-version.js';
import { FakeCenter } from '../config/testing/fake-center.js';

const key = instanceKey({ env: 'dev', app: 'shop', instance: 'pod-1' });

interface Retries {
  readonly max: unknown;
}
const Retries = configClass<Retries>({
  name: 'Retries',
  namespace: 'billing',
  properties: { max: { path: 'retry.max', env: 'RETRY_MAX' }, backoff: { env: 'BACKOFF', default: '1s' } },
  validate: ({ max, backoff }) =>
    /^\d+s$/.test(String(backoff)) ? { value: { max } } : { violations: ['backoff: not a time'] },
});

async function reported(center: FakeCenter): Promise<InstanceRow | undefined> {
  const entry = await center.world.client().kv.get(key);
  return entry === null ? undefined : decodeInstance(entry.text);
}

const canaryKey = grayKey({ env: 'dev', app: 'shop', namespace: 'billing' }, 'trial:rollout:x');

/** An instance that ran release 1, and is now one of the canaries of release 2. */
async function withCanary(canaries: number): Promise<FakeCenter> {
  const center = new FakeCenter();
  center.publish({ billing: { content: 'a: 1', spreadMs: 0, byReference: true } });
  center.client({ report: true }).config.document$('billing').subscribe();
  await center.clock.advance(60);
  const instances = Array.from({ length: canaries }, (_, at) => `pod-${at}`);
  const gray = { rule: 'trial:rollout:x', trial: 'rollout:x', match: { instances } };
  center.publish({ billing: { content: 'a: 2', spreadMs: 0, gray } });
  await center.clock.advance(60);
  return center;
}

describe('the report of an instance', () => {
  it('names the release that is applied, at a key of its own lease, and why another is not', async () => {
    const center = new FakeCenter();
    center.publish({ billing: { content: 'a: 1' } });
    const client = center.client({ report: true, labels: { zone: 'a' } });
    client.config.document$('billing').subscribe();
    await center.clock.advance(1_000);
    expect(await reported(center)).toMatchObject({
      sdk: sdkVersion,
      labels: { zone: 'a' },
      address: '10.0.0.1',
      namespaces: new Map([
        ['shop/billing', { state: 'applied', release: 1n, sha256: expect.any(String) as string }],
      ]),
    });
    const entry = await center.world.client().kv.get(key);
    expect(center.store.liveLeases).toContain(entry?.lease);
    center.publish({ billing: { content: 'a: [', unchecked: true } });
    await center.clock.advance(1_000);
    const row = await reported(center);
    expect(row?.namespaces.get('shop/billing')).toMatchObject({ state: 'rejected', release: 2n });
    expect(row?.namespaces.get('shop/billing')?.error).toContain('line 1');
  });

  it('returns to an earlier state after a write whose response was lost', async () => {
    const center = new FakeCenter();
    center.publish({ billing: { content: 'a: 1', spreadMs: 0 } });
    center.client({ report: true }).config.document$('billing').subscribe();
    await center.clock.advance(1_000);
    const release = async (): Promise<bigint | undefined> =>
      (await reported(center))?.namespaces.get('shop/billing')?.release;
    center.store.dropAnswers('put');
    const gray = { rule: 'trial:rollout:x', trial: 'rollout:x', match: { instances: ['pod-1'] } };
    center.publish({ billing: { content: 'a: 2', spreadMs: 0, gray } });
    await center.clock.advance(100);
    expect(await release()).toBe(2n);
    center.remove(canaryKey);
    await center.clock.advance(15_000);
    expect(await release()).toBe(1n);
  });

  it('names what the namespace extends, where it comes from, and which paths have other values here', async () => {
    const center = new FakeCenter();
    center.publish({ 'base/defaults': { content: 'retry:\n  max: 1\n  backoff: 1s' } });
    center.publish({ billing: { content: 'a: 1', extends: ['base/defaults'] } });
    center.overrides.set('/override.json', '{"version":1,"entries":{"billing":{"a":"planted"}}}');
    const environment = { RETRY_MAX: 'planted', BACKOFF: '' };
    const client = center.client({ report: true, environment, overrideFile: '/override.json' });
    const startedAt = center.clock.wall();
    const ref = client.config.ref(Retries);
    await center.clock.advance(2_000);
    expect((await ref).value.max).toBe('planted');
    const row = await reported(center);
    expect(row?.startedAt).toBe(startedAt);
    expect(row?.namespaces.get('shop/billing')).toMatchObject({
      state: 'applied',
      release: 2n,
      source: 'live',
      extends: new Map([['base/defaults', { release: 1n, sha256: expect.any(String) as string }]]),
      overridden: ['a', 'retry.max'],
      local: [
        { kind: 'file', name: '/override.json', values: [['a']] },
        { kind: 'variable', name: 'RETRY_MAX', values: [['retry.max']] },
        { kind: 'default', name: 'Retries', values: [['backoff', '1s']] },
      ],
    });
    const entry = await center.world.client().kv.get(key);
    expect(entry?.text).not.toMatch(/planted/);
  });

  it('names the release that made it refuse', async () => {
    const center = new FakeCenter();
    center.publish({ 'base/defaults': { content: 'backoff: 1s' } });
    center.publish({ billing: { content: 'a: 1', extends: ['base/defaults'] } });
    const ref = center.client({ report: true }).config.ref(Retries);
    await center.clock.advance(2_000);
    await ref;
    center.publish({ 'base/defaults': { content: 'backoff: never' } });
    await center.clock.advance(2_000);
    expect((await reported(center))?.namespaces.get('shop/billing')).toMatchObject({
      state: 'rejected',
      release: 2n,
      error: 'Retries: backoff: not a time',
      causes: ['base/defaults'],
    });
    center.publish({ 'base/defaults': { content: 'backoff: 2s' } });
    await center.clock.advance(2_000);
    expect((await reported(center))?.namespaces.get('shop/billing')?.state).toBe('applied');
  });

  it('comes at once when the publisher knows that the fleet is small', async () => {
    const center = new FakeCenter();
    center.publish({ billing: { content: 'a: 1', spreadMs: 0 } });
    center.client({ report: true }).config.document$('billing').subscribe();
    await center.clock.advance(60);
    expect((await reported(center))?.namespaces.get('shop/billing')?.release).toBe(1n);
  });

  it.each([
    ['a release', 2, 3n],
    ['an abort', 1_000, 1n],
  ])('waits while %s is delivered to a large fleet', async (change, canaries, release) => {
    const center = await withCanary(canaries);
    if (change === 'a release') center.publish({ billing: { content: 'a: 3', spreadMs: 100 } });
    center.remove(canaryKey);
    await center.clock.advance(499);
    expect((await reported(center))?.namespaces.get('shop/billing')?.release).toBe(2n);
    await center.clock.advance(502);
    expect((await reported(center))?.namespaces.get('shop/billing')?.release).toBe(release);
  });

  it('follows an abort without another read of the current document', async () => {
    const center = await withCanary(2);
    const reads = center.store.calls.filter((method) => method === 'range').length;
    center.remove(canaryKey);
    await center.clock.advance(2_000);
    expect(center.store.calls.filter((method) => method === 'range')).toHaveLength(reads);
    expect((await reported(center))?.namespaces.get('shop/billing')?.release).toBe(1n);
  });

  it('is one write for many changes, and none when nothing changed', async () => {
    const center = new FakeCenter();
    center.publish({ billing: { content: 'a: 1' } });
    center.client({ report: true }).config.document$('billing').subscribe();
    await center.clock.advance(2_000);
    const puts = (): number => center.store.calls.filter((method) => method === 'put').length;
    expect(puts()).toBe(1);
    for (let i = 0; i < 20; i += 1) {
      center.publish({ billing: { content: `a: ${i}` } });
      await center.clock.settle();
    }
    await center.clock.advance(5_000);
    expect(puts()).toBe(2);
    expect((await reported(center))?.namespaces.get('shop/billing')?.release).toBe(21n);
  });

  it('comes back after its lease was lost, and after the store did not answer', async () => {
    const center = new FakeCenter();
    center.publish({ billing: { content: 'a: 1' } });
    const client = center.client({ report: true });
    client.config.document$('billing').subscribe();
    await center.clock.advance(2_000);
    center.store.expireLease(center.store.liveLeases[0] ?? 0n);
    expect(await reported(center)).toBeUndefined();
    await center.clock.advance(10_000);
    expect((await reported(center))?.namespaces.size).toBe(1);
    center.store.dropAnswers('put');
    center.publish({ billing: { content: 'a: 2' } });
    await center.clock.advance(10_000);
    expect((await reported(center))?.namespaces.get('shop/billing')?.release).toBe(2n);
    await client.close();
    expect(await reported(center)).toBeUndefined();
    expect(center.store.liveLeases).toEqual([]);
  });

  it('bounds its local values, and says so', async () => {
    const center = new FakeCenter();
    center.publish({ billing: { content: 'a: 1' } });
    const billing = Object.fromEntries(Array.from({ length: 1_000 }, (_, at) => [`k${at}`, 'x'.repeat(200)]));
    center.overrides.set('/o.json', JSON.stringify({ version: 1, entries: { billing } }));
    center
      .client({ report: true, reportLocalValues: true, overrideFile: '/o.json' })
      .config.document$('billing')
      .subscribe();
    await center.clock.advance(2_000);
    const { local, isPartial } = (await reported(center))!.namespaces.get('shop/billing')!;
    expect(isPartial).toBe(true);
    expect(JSON.stringify(local).length).toBeLessThan(8_500);
  });

  it.each([
    [{}, 5_000],
    [{ drain: 100 }, 100],
  ])('does not prolong close(%j) while the store is unreachable', async (options, limitMs) => {
    const center = new FakeCenter();
    const client = center.client({ report: true });
    client.config.document$('billing').subscribe();
    await center.clock.advance(2_000);
    center.store.partition('both');
    let isClosed = false;
    void client.close(options).then(() => (isClosed = true));
    await center.clock.advance(limitMs);
    expect(isClosed).toBe(true);
  });

  it('carries the version of the package', () => {
    const text = readFileSync(new URL('../../package.json', import.meta.url), 'utf8');
    expect((JSON.parse(text) as { version: string }).version).toBe(sdkVersion);
  });
});
