import { configClass } from '@conclave/client';
import { beforeAll, expect, it, vi } from 'vitest';
import { useFixture } from '../behavior-fixture.js';

const Billing = configClass({
  name: 'Billing',
  namespace: 'billing',
  declare: () => [
    { path: 'retry.max', type: 'number', default: 3 },
    { path: 'retry.delay', type: 'number' },
    { path: 'db.password', type: 'string', secret: true },
  ],
  validate: (value) => ({ value }),
});

const fixture = useFixture();
const output = async (...words: string[]): Promise<string> =>
  (await fixture.config(...words)).stdout.toString();

beforeAll(async () => {
  for (const env of ['dev', 'prod'])
    await fixture.publish(
      { env, app: 'shop', namespace: 'billing' },
      'retry.max=3',
      `db.password=hunter-${env}`,
      '--cleartext',
    );
  const client = fixture.client({ config: { app: 'shop', cache: false, environment: {} } });
  await client.config.ref(Billing);
  await vi.waitFor(async () => expect(await fixture.api.instances('dev')).toHaveLength(1));
  await client.close();
});

it('lists the keys, and warns without failing', async () => {
  const listed = await fixture.config('declared', 'shop/billing');
  expect(listed.stdout.toString()).toMatch(/db\.password +string +\(secret\)\n.*\nretry\.max +number +3\n/);
  expect(listed.stderr).toContain("the secret 'db.password' is stored in cleartext");
  const warnings =
    "warning: shop/billing: 'retry.max' does not have the declared type number\n" +
    "warning: shop/billing: no config class reads 'retry.maxx'; did you mean retry.max?\n";
  const saved = await fixture.config('set', 'shop/billing', 'retry.max=seven', 'retry.maxx=7');
  const released = await fixture.config('release', 'shop/billing', '--dry-run');
  expect([saved, released].map(({ code, stderr }) => [code, stderr])).toEqual([
    [0, warnings],
    [0, warnings],
  ]);
});

it('masks comparisons, but prints and promotes the stored value', async () => {
  expect(await output('diff', 'shop/billing', '--with', 'prod')).toContain('db.password  secret changed');
  const compared = await output('compare', 'shop/billing', '--with', 'prod');
  const promoted = await output('promote', 'shop/billing', '--to', 'prod');
  for (const text of [compared, promoted]) expect(text).toContain('db.password  "••••••••" → "••••••••"');
  expect(await output('get', 'shop/billing', 'db.password', '--draft', '--env', 'prod')).toBe('hunter-dev\n');
});
