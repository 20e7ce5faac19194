import { describe, expect, it, vi } from 'vitest';
import { fakeConclave } from './fake-conclave.js';

describe('a release of the fake', () => {
  it("reaches the app and the environment of the fake's clients, and merges with the last one", async () => {
    const conclave = fakeConclave();
    const { config } = conclave.client({ config: { app: 'shop', env: 'prod' } });
    await conclave.publish('billing', { 'retry.max': 5, fee: 2 });
    const billing = await config.ref('billing', { retry: { max: 3 }, fee: 1 });
    const mail = await config.ref('common/mail', { port: 25 });
    await conclave.publishAll({ 'shop/billing': { fee: null }, 'common/mail': { port: 26 } });
    expect([billing.value, mail.value]).toEqual([{ retry: { max: 5 }, fee: 1 }, { port: 26 }]);
  });

  it('can precede the first client', async () => {
    const conclave = fakeConclave();
    await expect(conclave.publish('billing', { fee: 2 })).rejects.toThrow("as in 'shop/billing'");
    await conclave.publish('shop/billing', { fee: 2 });
    expect(() => conclave.client({ config: { app: 'shop', env: 'prod' } })).toThrow('pass { env }');
    const billing = await conclave.client({ config: { app: 'shop' } }).config.ref('billing', { fee: 1 });
    expect(billing.value.fee).toBe(2);
  });

  it('needs the app and the environment if the clients have several', async () => {
    const conclave = fakeConclave();
    const [dev, prod] = ['dev', 'prod'].map((env) => conclave.client({ config: { app: 'shop', env } }));
    conclave.client({ config: { app: 'mail' } });
    await expect(conclave.publish('shop/billing', { fee: 2 })).rejects.toThrow('(dev, prod)');
    await expect(conclave.publish('billing', { fee: 2 }, { env: 'dev' })).rejects.toThrow('several apps');
    await conclave.publish('billing', { fee: 2 }, { env: 'prod' });
    const refs = await Promise.all([dev!, prod!].map(({ config }) => config.ref('billing', { fee: 1 })));
    expect(refs.map(({ value }) => value.fee)).toEqual([1, 2]);
  });

  it("causes warnings in the client's onWarning", async () => {
    const [conclave, onWarning] = [fakeConclave(), vi.fn()];
    const { config } = conclave.client({ config: { app: 'shop', liveVariables: ['FEE'] }, onWarning });
    await conclave.publish('env', { FEE: '2', DB_HOST: 'one' });
    await config.ref('env', { FEE: 1 });
    await conclave.publish('env', { FEE: 'free' });
    expect(onWarning.mock.calls).toEqual([[conclave.warnings[0]]]);
    await conclave.publish('env', { FEE: '3', DB_HOST: 'two' });
    expect(onWarning.mock.calls.flat()).toMatchObject([
      { code: 'release-rejected' },
      { code: 'restart-needed', message: expect.stringContaining('has changed DB_HOST,') },
    ]);
  });
});
