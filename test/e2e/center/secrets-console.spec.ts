import { CenterClient } from '@conclave/center-api';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { browserPath, obstacles } from './browser.js';
import { CenterFixture } from './center-fixture.js';
import { usePage } from './use-page.js';

const billing = { env: 'dev', app: 'shop', namespace: 'billing' };

describe.skipIf(browserPath === undefined)('secrets in the console', () => {
  let fixture: CenterFixture;
  let center: CenterClient;
  const pageOf = usePage((complaint) => complaint.includes('400'));

  beforeAll(async () => {
    fixture = await CenterFixture.start('conclave');
    center = new CenterClient({ url: fixture.url, author: { kind: 'person', name: 'Ann' } });
    for (const name of ['dev', 'prod']) await center.createEnv({ name });
    await center.createApp({ name: 'shop' });
    await center.createNamespace('shop', { name: 'billing' });
    await center.editDraft(billing, { set: { 'api.token': 'was-cleartext', 'retry.max': 3 } });
    await center.release({ env: 'dev', documents: [{ app: 'shop', namespace: 'billing' }] });
    const keyless = fixture.client({
      config: { app: 'shop', cache: false, environment: {} },
      onWarning: () => undefined,
    });
    keyless.config.document$('billing').subscribe();
  }, 60_000);
  afterAll(() => fixture.end());

  it('are added, encrypted, revealed, released, purged and promoted', async () => {
    await expect.poll(() => center.instances('dev'), { timeout: 20_000 }).toHaveLength(1);
    const page = pageOf();
    const click = (name: string) => page.getByRole('button', { name, exact: true }).click();
    const url = `${fixture.url}/console/dev/shop/billing`;
    await page.goto(url);
    await click('+ Add secret');
    await page.getByRole('dialog').getByLabel('Key').fill('db.password');
    await page.getByLabel('New value').fill('hunter2');
    expect(await obstacles(page)).toEqual([]);
    await click('Encrypt and save');
    await click('Encrypt api.token');
    await click('Encrypt and save');
    await page.getByText('so change the credential').waitFor();
    await click('Done');
    expect(await page.content()).not.toMatch(/hunter2|was-cleartext/);
    await click('Reveal db.password');
    await page.getByText('hunter2').waitFor();
    await click('Done');
    await expect.poll(() => page.content()).not.toContain('hunter2');

    await page.goto(`${fixture.url}/console/dev/shop/-/release`);
    await page.getByLabel('Reason for overriding preflight').fill('it has no key');
    await page.getByRole('button', { name: /^Release to/ }).click();
    await page.getByLabel('Reason for releasing without the key').fill('being replaced');
    await click('Release anyway');
    await page.waitForURL(/released/);

    await page.goto(`${url}?view=settings`);
    await click('Show app key');
    await page.getByText((await center.secrets.revealAppKey(billing)).value).waitFor();
    await click('Done');
    await click('Find cleartext releases');
    await page.getByText('Releases with cleartext: 1 (at api.token)').waitFor();
    expect(await obstacles(page)).toEqual([]);
    await click('Purge these releases');
    await page.getByText('The releases were purged.').waitFor();

    await page.goto(`${url}?view=compare`);
    await page.getByLabel('db.password').check();
    await click('Promote 1 change to prod draft');
    await page.getByRole('link', { name: 'Open prod draft' }).waitFor();
    const promoted = await center.secrets.reveal(
      { ...billing, env: 'prod' },
      { path: 'db.password', from: 'draft' },
    );
    expect(promoted.value).toBe('hunter2');

    await page.goto(`${fixture.url}/console/dev`);
    await page.getByText('Revealed db.password in shop/billing').waitFor();
  }, 120_000);
});
