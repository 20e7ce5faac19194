import { encodeReaderKey, grayKey, readerKeyPlace, readerKeysPrefix } from '@conclave/config-model';
import { describe, expect, it, vi } from 'vitest';
import { configClass } from '../model/config-class.js';
import { type ConfigOptions } from '../model/config-options.js';
import { encryptSealed, sealSecret } from '../model/secret-keys.js';
import { FakeCenter } from '../testing/fake-center.js';

const billing = { env: 'dev', app: 'shop', namespace: 'billing' };
const Billing = configClass({ name: 'Billing', namespace: 'billing', validate: (value) => ({ value }) });
const diskFull = new Error('no space left on device');

async function valueInOutage(center: FakeCenter, options: Partial<ConfigOptions> = {}): Promise<object> {
  center.store.partition();
  const [ref] = await Promise.all([center.client(options).config.ref(Billing), center.clock.advance(6_000)]);
  return ref.value;
}

function releaseSecret(center: FakeCenter): Partial<ConfigOptions> {
  const appKey = { id: 'app1', bytes: Buffer.alloc(32, 9) };
  const [keyId, key] = ['dk-0123456789abcdef', Buffer.alloc(32, 7)];
  const wrapped = [encryptSealed(appKey, readerKeyPlace('dev', billing, keyId), key)];
  center.store.putKey(readerKeysPrefix(billing) + keyId, encodeReaderKey({ namespace: billing, wrapped }));
  const sealed = sealSecret(keyId, key, { id: billing, path: 'password' }, 'hunter2');
  center.publish({ billing: { content: `password: "${sealed}"` } });
  return { appKey: `${appKey.id}:${appKey.bytes.toString('base64url')}` };
}

describe('a failed save of the cache', () => {
  it('is retried after the end of a gray release, which leaves no newer row', async () => {
    const center = new FakeCenter();
    center.publish({ billing: { content: 'max: 1' } });
    await center.client().config.ref(Billing);
    center.publish({ billing: { content: 'max: 2', gray: { rule: 'a', match: { instances: ['pod-1'] } } } });
    await center.clock.advance(5_000);
    vi.spyOn(center.cache, 'save').mockRejectedValueOnce(diskFull);
    center.remove(grayKey(billing, 'a'));
    await center.clock.advance(5_000);
    expect(await valueInOutage(center)).toEqual({ max: 1 });
  });

  it.each(['keeps running', 'closes'])('is retried for the data keys if the client %s', async (next) => {
    const center = new FakeCenter();
    const options = releaseSecret(center);
    const save = vi.spyOn(center.cache, 'save').mockRejectedValue(diskFull);
    const client = center.client(options);
    await client.config.ref(Billing);
    await center.clock.advance(10_000);
    save.mockRestore();
    await (next === 'closes' ? client.close() : center.clock.advance(20_000));
    expect(await valueInOutage(center, options)).toEqual({ password: 'hunter2' });
    expect(center.warnings.filter(({ message }) => message.includes('data keys'))).toHaveLength(1);
  });

  it('leaves no timer when the client closes', async () => {
    const center = new FakeCenter();
    vi.spyOn(center.cache, 'save').mockRejectedValue(diskFull);
    const client = center.client(releaseSecret(center));
    await client.config.ref(Billing);
    await center.clock.advance(500);
    await client.close();
    expect(center.clock.timers).toBe(0);
  });
});
