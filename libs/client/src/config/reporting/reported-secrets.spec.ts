import { decodeInstance, instanceKey } from '@conclave/config-model';
import { firstValueFrom } from 'rxjs';
import { describe, expect, it } from 'vitest';
import { configClass } from '../model/config-class.js';
import { type HealthCheck } from './health-checks.js';
import { declareSecrets } from '../model/known-secrets.js';
import { sealSecret } from '../model/secret-keys.js';
import { FakeCenter } from '../testing/fake-center.js';

const key = Buffer.alloc(32, 7);
const place = { id: { env: 'dev', app: 'shop', namespace: 'db' }, path: 'url' };
const url = 'postgres://shop:Zq7wK2pX@db2';
const hidden = "the check failed (its reason is hidden because it may contain the encrypted value at 'url')";

/** A reporting instance that has applied each of the secrets in turn. */
async function instanceWith(...secrets: readonly string[]) {
  const center = new FakeCenter();
  const { config } = center.client({ secretKeys: { k1: key }, report: true });
  config.document$('db').subscribe();
  const release = async (secret: string): Promise<void> => {
    center.publish({ db: { content: `url: "${sealSecret('k1', key, place, secret)}"`, spreadMs: 0 } });
    await center.clock.advance(1_000);
  };
  const report = async () => {
    await center.clock.advance(10_000);
    const entry = await center.world.client().kv.get(instanceKey({ ...place.id, instance: 'pod-1' }));
    return decodeInstance(entry?.text ?? '');
  };
  const reasonOf = async (check: HealthCheck): Promise<string | undefined> => {
    const remove = config.addHealthCheck(check);
    const { health } = await report();
    remove();
    return health?.reason;
  };
  for (const secret of secrets) await release(secret);
  return { center, config, release, report, reasonOf };
}

const failing = (reason: string) => () => ({ healthy: false, reason });
const throwing = (fields: object) => () => Promise.reject(Object.assign(new Error(url), fields));

describe('the reported health reason', () => {
  it.each<[string, HealthCheck, string]>([
    ['no secret', failing('queue is full'), 'queue is full'],
    ['a secret', failing(`cannot connect to ${url}`), 'cannot connect to [secret]'],
    ['a part of a secret', failing('wrong password Zq7wK2pX'), hidden],
    ['a secret across the length limit', failing(`${'-'.repeat(197)}${url}`), `${'-'.repeat(197)}[se`],
    ["a secret in an error's code", throwing({ code: url }), 'the check threw Error ([secret])'],
    ["a secret in an error's name", throwing({ name: url }), 'the check threw [secret]'],
    ["a secret in an indicator's name", throwing({ response: { error: { [url]: {} } } }), 'down: [secret]'],
  ])('is safe with %s', async (_, check, reason) => {
    const { reasonOf } = await instanceWith(url);
    expect(await reasonOf(check)).toBe(reason);
  });

  it.each([
    ['redis://:a%23b%2Fc@cache', 'a#b/c'],
    ['redis://:x7z@cache', 'x7z'],
    ['redis://:7%z@cache', '7%z'],
  ])('does not contain the password of %s', async (secret, password) => {
    const { reasonOf } = await instanceWith(secret);
    expect(await reasonOf(failing(`wrong password '${password}'`))).toBe(hidden);
  });

  it('contains neither the first secret nor a recent one after many rotations', async () => {
    const rotated = Array.from({ length: 20 }, (_, at) => String.fromCharCode(65 + at).repeat(6));
    const { reasonOf } = await instanceWith(url, ...rotated);
    expect(await reasonOf(failing(`${url}, SSSSSS, TTTTTT`))).toBe('[secret], [secret], [secret]');
  });

  it('does not contain a secret that only a validator has received', async () => {
    const { config, release, reasonOf } = await instanceWith('first');
    config.addValidator(() => ['rejected']);
    await release(url);
    expect(await reasonOf(failing(url))).toBe('[secret]');
  });

  it.each<[string, unknown]>([
    ['a list', ['Hn4vT9qL']],
    ['a Set', new Set(['Hn4vT9qL'])],
    ['a Map', new Map([['partner', 'Hn4vT9qL']])],
  ])('does not contain an item of a secret property that is %s', async (_, apiKeys) => {
    const { config, reasonOf } = await instanceWith(url);
    const value = { apiKeys };
    declareSecrets(value, new Set(['apiKeys']));
    await config.ref(configClass({ name: 'Api', namespace: 'db', validate: () => ({ value }) }));
    expect(await reasonOf(failing('Hn4vT9qL has expired'))).toBe('[secret] has expired');
  });

  it('keeps no remainder of a secret that contains an earlier one', async () => {
    const { reasonOf } = await instanceWith('Zq7wK2pX', 'Zq7wK2pX-2');
    expect(await reasonOf(failing('Zq7wK2pX-2'))).toBe('[secret]');
  });
});

it("a validator's reported message does not contain the secret of an earlier release", async () => {
  const { config, release, report } = await instanceWith(url);
  config.addValidator(() => [`differs from ${url}`]);
  await release('another');
  expect((await report()).namespaces.get('shop/db')?.error).toContain('differs from [secret]');
});

it('a default that quotes a secret is not declared to the center', async () => {
  const { center, config, report } = await instanceWith(url);
  const properties = { replica: { default: `${url}/replica` }, mode: { default: 'read-only' } };
  void config.ref(configClass({ name: 'Db', namespace: 'db', properties, validate: (value) => ({ value }) }));
  await report();
  const { entries } = await center.world.client().kv.range('/', { prefix: true });
  const stored = entries.map(({ text }) => text).join();
  expect(stored).toContain('read-only');
  expect(stored).not.toContain('Zq7wK2pX');
});

it.each([
  ['a default', { default: 'Zq7wK2pX' }, {}],
  ['a value of the application', {}, { reportLocalValues: true, moduleValues: () => 'Zq7wK2pX' }],
])('%s that is a part of a secret is not reported', async (_, login, options) => {
  const center = new FakeCenter();
  center.publish({ db: { content: `url: "${sealSecret('k1', key, place, url)}"` } });
  const { config } = center.client({ secretKeys: { k1: key }, report: true, ...options });
  await firstValueFrom(config.current$('db'));
  const properties = { login, driver: { default: 'postgres' } };
  await config.ref(
    configClass({ name: 'Db', namespace: 'db', properties, validate: (value) => ({ value }) }),
  );
  await center.clock.advance(10_000);
  const { entries } = await center.world.client().kv.range('/', { prefix: true });
  const stored = entries.map(({ text }) => text).join();
  expect(stored).toContain('postgres');
  expect(stored).not.toContain('Zq7wK2pX');
});
