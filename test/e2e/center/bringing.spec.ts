import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { strToU8, zipSync } from 'fflate';
import { type Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { browserPath, obstacles } from './browser.js';
import { CenterFixture } from './center-fixture.js';
import { usePage } from './use-page.js';

describe.skipIf(browserPath === undefined)('values from elsewhere', () => {
  const openedPage = usePage();
  const folder = mkdtempSync(join(tmpdir(), 'conclave-archive-'));
  let fixture: CenterFixture;
  let page: Page;

  beforeAll(async () => {
    page = openedPage();
    fixture = await CenterFixture.start('conclave');
    await fixture.config('set', 'shop/billing', 'retry.max=3', '--create');
    await fixture.config('release', 'shop/billing');
    await fixture.config('set', 'shop/billing', 'retry.max=5', '--create', '--env', 'prod');
  });
  afterAll(async () => {
    await fixture.end();
    rmSync(folder, { recursive: true });
  });

  const open = (path: string): Promise<unknown> => page.goto(`${fixture.url}/console${path}`);
  const button = (name: string | RegExp) => page.getByRole('button', { name });
  const drafted = async (ref: string, ...flags: readonly string[]): Promise<string> =>
    (await fixture.config('diff', ref, ...flags)).stdout.toString();

  it('are pasted, in the notation that they have', async () => {
    await open('/dev/shop/billing');
    await button('Paste').click();
    await page.locator('textarea').fill('export GREETING="a b"\nVERSION=1.10 # the newest');
    await button('Add 2 values to draft').click();
    await page.getByRole('link', { name: 'Release 2 changes' }).waitFor();
    expect(await drafted('shop/billing')).toMatch(/GREETING {2}"a b"[^]*VERSION {2}"1\.10"/);
  });

  it('are copied from one environment to the draft of another', async () => {
    await open('/dev/shop/billing?view=compare');
    await page.getByRole('checkbox', { name: 'retry.max' }).check();
    await page.getByRole('checkbox', { name: 'Overwrite 1 conflicting change' }).check();
    await button('Promote 1 change to prod draft').click();
    await page.getByRole('row', { name: /retry\.max.*In prod draft/ }).waitFor();
    expect(await drafted('shop/billing', '--env', 'prod')).toMatch(/retry\.max {2}3/);
  });

  it('come from a namespace that is extended, until one is overridden', async () => {
    await fixture.config('set', 'shop/defaults', 'timeout=5s', '--create');
    await fixture.config('release', 'shop/defaults');
    await open('/dev/shop/billing?view=settings');
    await page.getByRole('combobox', { name: 'Extend another namespace' }).selectOption('shop/defaults');
    await button('Remove shop/defaults').waitFor();
    expect(await drafted('shop/billing')).toMatch(/extends {2}none → shop\/defaults/);
    await open('/dev/shop/billing');
    await page.getByRole('row', { name: /timeout.*from shop\/defaults/ }).waitFor();
    await button('Override timeout').click();
    await page.keyboard.type('9s');
    await page.keyboard.press('Enter');
    await page.getByRole('row', { name: /timeout.*Ann/ }).waitFor();
  });

  it('come with the archive of another config center', async () => {
    const items = [{ key: 'retry.max', value: '4', lineNum: 1 }];
    const file = 'OrderService/DEV/OrderService+default+application';
    const archive = join(folder, 'apollo.zip');
    writeFileSync(archive, zipSync({ [file]: strToU8(JSON.stringify(items)) }));
    await open('/dev/-/config');
    await button('Import').click();
    await page.locator('input[type=file]').setInputFiles(archive);
    await button('Draft 1 document').click();
    await page.getByText('1 document is drafted').waitFor();
    expect(await drafted('OrderService/application')).toMatch(/retry\.max/);
    writeFileSync(archive, zipSync({ 'shop/mail.yaml': strToU8('from: a@example.com') }));
    await page.locator('input[type=file]').setInputFiles(archive);
    await button('Draft 1 document').click();
    await page.getByText('1 document is drafted').waitFor();
    expect(await drafted('shop/mail')).toMatch(/a@example\.com/);
  });

  it('come from a single file in another encoding, and a bad file is listed with its reason', async () => {
    await open('/dev/-/config?open=import');
    const choose = (name: string, bytes: Uint8Array): Promise<void> =>
      page.locator('input[type=file]').setInputFiles({ name, mimeType: '', buffer: Buffer.from(bytes) });
    await choose('port.properties', Uint8Array.of(0x61, 0x3d, 0xb6, 0xcb));
    await page.getByText('No documents were found').waitFor();
    await page.getByRole('textbox', { name: 'App' }).fill('shop');
    await page.keyboard.press('Enter');
    await page.getByRole('row', { name: /Rejected.*port\.properties.*not UTF-8/ }).waitFor();
    await page.getByRole('combobox', { name: 'Encoding' }).selectOption('GBK');
    await button('Draft 1 document').click();
    await page.getByText('1 document is drafted').waitFor();
    expect(await drafted('shop/port')).toMatch(/端/);
    await choose('unit.properties', Uint8Array.of(0x61, 0x3d, 0xc3, 0xab));
    await page.getByRole('row', { name: /unit.*also valid as GBK/ }).waitFor();
    await page.getByRole('checkbox', { name: 'Force encoding' }).check();
    await page.getByRole('row', { name: /unit.*converted from GBK/ }).waitFor();
    expect(await obstacles(page)).toEqual([]);
  });

  it('stay as they are when a draft that cannot be read shall get another format', async () => {
    await fixture.config('set', 'shop/broken', 'a=1', '--create');
    await open('/dev/shop/broken?view=text');
    await page.getByRole('textbox', { name: 'broken' }).click();
    await page.keyboard.press('Control+End');
    await page.keyboard.type('a: 2');
    await page
      .getByText(/cannot be released|line \d/)
      .first()
      .waitFor();
    await open('/dev/shop/broken?view=settings');
    const format = page.getByRole('combobox', { name: 'Format' });
    await format.selectOption('json');
    await page
      .getByRole('alert')
      .getByText(/line \d/)
      .waitFor();
    expect(await format.inputValue()).toBe('yaml');
  });
});
