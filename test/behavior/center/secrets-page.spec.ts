import { readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { useSamples } from '../../docs/samples.js';
import { startFixture } from '../behavior-fixture.js';
import { SampleTerminal } from '../sample-terminal.js';

const samples = await useSamples('secrets');
const billing = { env: 'dev', app: 'shop', namespace: 'billing' };

/** Starts a member that has released the secret of the page's example. */
async function startShop() {
  const fixture = await startFixture({ isOnDisk: true });
  const terminal = new SampleTerminal(fixture, { environment: { CONCLAVE_AUTHOR: 'ann' } });
  await terminal.run(samples.take('token.txt'), {
    replacements: { ' < token.txt': '' },
    input: 'sk_test_4e1f\n',
  });
  const appKey = /ak-\S+/.exec(await terminal.run(samples.take('keys show')))![0];
  const readWith = async (key: string): Promise<string> => {
    const client = fixture.instance({ app: 'shop', env: 'dev', appKey: key });
    const { value } = await client.config.ref('billing', { payments: { token: '' } });
    await client.close();
    return value.payments.token;
  };
  return { fixture, terminal, appKey, readWith };
}

it('sets, changes and reveals a secret', async () => {
  const { terminal, appKey, readWith } = await startShop();
  await terminal.run(samples.take('config get'));
  expect(await readWith(appKey)).toBe('sk_test_4e1f');
  await terminal.run([samples.take('payments.token=sk_'), samples.take('mail.password')]);
  expect(await terminal.run(samples.take('secret reveal'))).toContain('sk_test_4e1f');
});

it('encrypts an existing value, and deletes the release with its cleartext', async () => {
  const { fixture, terminal } = await startShop();
  await fixture.run('config set shop/billing api.token=hunter2 --cleartext');
  await fixture.run('config release shop/billing');
  await terminal.run(samples.take('secret encrypt'));
  expect((await fixture.api.releases(billing)).map(({ release }) => release)).toEqual(['3', '1']);
});

it('rotates the app key and the data key, and adds a lost app key', async () => {
  const { fixture, terminal, appKey, readWith } = await startShop();
  const [rotate] = samples.takeAll(({ code }) => code === 'conclave config keys rotate shop');
  const retire = samples.takeAll(({ code }) => code === 'conclave config keys retire shop');
  const [newKey] = /ak-\S+/.exec(await terminal.run(rotate))!;
  await terminal.run([...retire, samples.take('keys rotate shop/billing')]);
  expect(await readWith(newKey)).toBe('sk_test_4e1f');

  // The store now lacks the first key, as it lacks a later one after a restore.
  const script = `set -e\nexport CONCLAVE_SECRET_KEY=${appKey}\n${samples.take('keys add').code}`;
  expect(await fixture.script(script)).toMatchObject({ code: 0 });
  expect(await readWith(appKey)).toBe('sk_test_4e1f');
});

it('creates a private keyring', async () => {
  const fixture = await startFixture({ isLazy: true });
  const folder = fixture.folder();
  await fixture.script(`cd '${folder}'\n${samples.take('openssl rand').code}`);
  const file = join(folder, 'master.keys');
  expect(statSync(file).mode).toBe(0o100600);
  expect(Buffer.from(readFileSync(file, 'utf8'), 'base64')).toHaveLength(32);
});
