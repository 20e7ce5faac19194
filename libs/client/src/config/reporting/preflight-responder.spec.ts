import {
  candidatesPrefix,
  checkKey,
  decodeVerdict,
  encodeCandidate,
  encodeCheck,
  verdictKey,
  type VerdictRow,
} from '@conclave/config-model';
import { createHash } from 'node:crypto';
import { describe, expect, it } from 'vitest';
import { configClass } from '../model/config-class.js';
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
      { message: expect.stringContaining('cannot be decrypted') as string },
    ]);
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
