import {
  candidatesPrefix,
  checkKey,
  decodeInstance,
  decodeVerdict,
  encodeCandidate,
  encodeCheck,
  instanceKey,
  preflightCapability,
  verdictKey,
  type VerdictRow,
} from '@conclave/config-model';
import { createHash } from 'node:crypto';
import { describe, expect, it } from 'vitest';
import { UnauthorizedError } from '../../base/errors.js';
import { requestSourceOf } from '../../requests/counter-source.js';
import { RequestCounter } from '../../requests/request-counter.js';
import { configClass } from '../model/config-class.js';
import { internal } from '../model/config-options.js';
import { sealSecret } from '../model/secret-keys.js';
import { FakeCenter } from '../testing/fake-center.js';

const key = Buffer.alloc(32, 7);
const billing = { env: 'dev', app: 'shop', namespace: 'billing' };
const id = { env: 'dev', app: 'shop', check: 'one' };
const sealed = sealSecret('k1', key, { id: billing, path: 'password' }, 'hunter2-and-more');

const Login = configClass<object>({
  name: 'Login',
  namespace: 'billing',
  properties: { password: {} },
  validate: ({ password }) =>
    password === 'good'
      ? { value: {} }
      : { violations: [`password: ${String(password).toUpperCase()} is weak`] },
});

async function started(options: Parameters<FakeCenter['client']>[0] = {}) {
  const center = new FakeCenter();
  center.overrides.set('/override.json', '{"version":1,"entries":{"billing":{"password":"good"}}}');
  center.publish({ billing: { content: 'password: good' } });
  const client = center.client({ report: true, secretKeys: { k1: key }, ...options });
  await client.config.ref(Login);
  await center.clock.advance(2_000);
  return { center, client };
}

async function verdictOn(center: FakeCenter, content: string, row = {}): Promise<VerdictRow | undefined> {
  const { kv, leases } = center.world.client();
  const text = encodeCandidate({ ref: billing, format: 'yaml', extends: [], content, isBase: false });
  const hash = createHash('sha256').update(text).digest('hex');
  const verdictLease = await leases.grantOnce('60s');
  await kv.put(`${candidatesPrefix(id)}0`, text);
  await kv.put(
    checkKey(id, 'pod-1'),
    encodeCheck({ targets: ['pod-1'], candidates: 1, hash, verdictLease, ...row }),
  );
  await center.clock.advance(2_000);
  const entry = await kv.get(verdictKey(id, 'pod-1'));
  return entry === null ? undefined : decodeVerdict(entry.text);
}

it('applies the release itself, whether or not it has the text of the last candidate', async () => {
  const { center, client } = await started();
  const seen: unknown[] = [];
  client.config
    .current$('billing')
    .subscribe(({ release, values }) => seen.push([release, values.get('fee')]));
  for (const [checked, released] of [
    [1, 1],
    [2, 3],
  ]) {
    expect(await verdictOn(center, `password: good\nfee: ${checked}`)).toBeDefined();
    center.publish({ billing: { content: `password: good\nfee: ${released}` } });
    await center.clock.advance(2_000);
  }
  expect(seen).toEqual([
    ['1', undefined],
    ['2', 1],
    ['3', 3],
  ]);
});

describe('recorded work', () => {
  async function counting() {
    const counter = new RequestCounter();
    const requests = requestSourceOf(counter, { monotonic: () => 0 }, 'a');
    return { counter, requests, ...(await started({ [internal]: { requests } } as object)) };
  }

  it.each(['recent', 'totals'])('outlasts a release, and has no secret in its %s', async (period) => {
    const { center, client, requests } = await counting();
    client.config.recordWork('mail hunter2-and-more', 'failed');
    requests.noteRebuild('hunter2-and-more');
    requests.record('query', 'hunter2-and-more', true, 'hunter2-and-more');
    client.config.document$('mail').subscribe();
    const secret = sealSecret(
      'k1',
      key,
      { id: { ...billing, namespace: 'mail' }, path: 'key' },
      'hunter2-and-more',
    );
    center.publish({ mail: { content: `key: "${secret}"` } });
    await center.clock.advance(2_000);
    const [sample] = (await verdictOn(center, '', { candidates: 0, requests: period }))!.requests!;
    expect(sample!.work?.map(([name]) => name)).toEqual(['custom mail [secret]', 'query [secret]']);
    const rebuilt = [{ name: 'query [secret]', errorCodes: { '[secret]': 1 } }];
    expect(sample).toMatchObject(period === 'recent' ? { latest: sample!.work } : { rebuilt });
  });

  it('causes no report, and neither do further health checks', async () => {
    const { center, client } = await counting();
    const { kv } = center.world.client();
    const report = () => kv.get(instanceKey({ ...id, instance: 'pod-1' }));
    client.config.addHealthCheck(() => true);
    client.config.addHealthCheck(() => true);
    await center.clock.advance(10_000);
    const before = (await report())!;
    expect(decodeInstance(before.text).namespaces.get('shop/billing')?.outcome?.checks).toEqual({
      'health-check': 2,
    });
    client.config.recordWork('mail', 'succeeded');
    await center.clock.advance(120_000);
    expect((await report())?.modRevision).toBe(before.modRevision);
  });

  it('ends, like probes, when the application begins to stop', async () => {
    const { client, counter, requests } = await counting();
    counter.probed('/ready', false, 0);
    const before = requests.sample('totals');
    client.stopAcquiring();
    counter.probed('/ready', true, 0);
    client.config.recordWork('mail', 'failed');
    expect(requests.sample('totals')).toEqual(before);
    expect(() => client.config.recordWork('mail', false as never)).toThrow(
      "'succeeded', 'rejected' or 'failed'",
    );
  });
});

describe('the response to a check', () => {
  it('contains no secret, and the candidate is neither emitted, cached nor warned about', async () => {
    const { center, client } = await started();
    client.config.addValidator((documents) => {
      const password = String(documents.get('billing')?.tree['password']);
      return password === 'good'
        ? []
        : [`cannot log in with ${password}`, `starts with ${password.slice(0, 6)}`];
    });
    const emitted: string[] = [];
    client.config.document$('billing').subscribe(({ text }) => emitted.push(text));
    const verdict = await verdictOn(center, `password: "${sealed}"`);
    expect(verdict?.violations.map(({ message }) => message)).toEqual([
      expect.stringContaining('password: is invalid'),
      'cannot log in with [secret]',
      expect.stringContaining('is hidden'),
    ]);
    expect(JSON.stringify(verdict)).not.toMatch(/hunt/i);
    await client.close();
    const cached = [...center.cache.states.values()].flatMap(({ entries }) =>
      entries.map(({ value }) => String(value)),
    );
    expect(cached.join()).not.toContain('enc:v1');
    expect([emitted, center.warnings]).toEqual([['password: good'], []]);
  });

  it('rejects a secret that this instance cannot decrypt', async () => {
    const { center } = await started({ secretKeys: {} });
    const verdict = await verdictOn(center, `password: "${sealed}"`);
    expect(verdict?.violations).toMatchObject([
      { message: expect.stringContaining('cannot be decrypted') as string, isDecryptionFailure: true },
    ]);
  });

  it('resumes after a denial has ended, and the report says whether it can be expected', async () => {
    const { center } = await started();
    const { kv } = center.world.client();
    const capabilities = async (): Promise<readonly string[] | undefined> =>
      decodeInstance((await kv.get(instanceKey({ ...id, instance: 'pod-1' })))?.text ?? '').capabilities;
    for (const watcher of [...center.store.watchers])
      watcher.fail(new UnauthorizedError('permission denied'));
    await center.clock.advance(5_000);
    expect(await capabilities()).not.toContain(preflightCapability);
    await center.clock.advance(30_000);
    expect(await capabilities()).toContain(preflightCapability);
    expect((await verdictOn(center, 'password: bad'))?.violations).toHaveLength(1);
  });

  it('applies the override file', async () => {
    const { center } = await started({ overrideFile: '/override.json' });
    expect(await verdictOn(center, 'password: bad')).toMatchObject({ validators: 1, violations: [] });
  });

  it.each([{ targets: ['pod-2'] }, { hash: 'other' }, { candidates: 2 }, { targets: 5 }])(
    'is silence for a check with %j',
    async (row) => {
      const { center } = await started();
      expect(await verdictOn(center, 'password: bad', row)).toBeUndefined();
    },
  );
});

it('names the unchecked keys although another client of the process does not read their namespace', async () => {
  const shared = { report: true, [internal]: { connection: 'unchecked keys' } };
  const { center, client } = await started(shared);
  const other = center.client(shared);
  other.config.document$('mail').subscribe();
  await center.clock.advance(2_000);
  const verdict = await verdictOn(center, 'password: good\npasword: better');
  await Promise.all([client.close(), other.close()]);
  expect(verdict?.uncheckedKeys).toEqual([{ namespace: 'shop/billing', path: 'pasword' }]);
});
