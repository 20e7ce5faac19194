import { CenterClient } from '@conclave/center-api';
import { type Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { browserPath, obstacles } from './browser.js';
import { CenterFixture } from './center-fixture.js';
import { Retries } from './retries.js';
import { usePage } from './use-page.js';

describe.skipIf(browserPath === undefined)('the console', () => {
  const openedPage = usePage();
  let fixture: CenterFixture;
  let page: Page;

  beforeAll(async () => {
    page = openedPage();
    fixture = await CenterFixture.start('conclave');
  });
  afterAll(() => fixture.end());

  const isServed = (path: string): Promise<unknown> => page.goto(`${fixture.url}/console${path}`);
  const text = (words: string | RegExp) => page.getByText(words).first();

  it('leads from nothing to the first running instance', async () => {
    await isServed('/');
    await page.getByRole('button', { name: 'Release this value' }).click();
    await text('Waiting for shop').waitFor();
    expect(await obstacles(page)).toEqual([]);
    const config = { app: 'shop', env: 'dev', instanceId: 'pod-1', cache: false, environment: {} } as const;
    const retries = await fixture.client({ config }).config.ref(Retries);
    expect(retries.value.max).toBe(3);
    await text('pod-1 applied the release').waitFor();
  });

  it('changes a value and shows who takes it, by keyboard alone', async () => {
    await isServed('/dev/shop/billing');
    await page.getByRole('button', { name: 'Edit retry.max' }).focus();
    await page.keyboard.press('Enter');
    await page.keyboard.press('Control+A');
    await page.keyboard.type('50');
    await page.keyboard.press('Enter');
    await page.getByRole('link', { name: 'Release 1 change' }).press('Enter');
    await page.getByLabel('Reason for overriding preflight').focus();
    await page.keyboard.type('to see the rejection');
    await page.getByLabel('Release comment').press('Enter');
    await text('rejected: Retries: must not be greater than 10')
      .or(text(/rejected.*must not be greater/))
      .waitFor();
    expect(await obstacles(page)).toEqual([]);
    await page.getByRole('button', { name: 'Roll back' }).press('Enter');
    await text('1 of 1 applied').waitFor();
  });

  it('brings two people on one draft together', async () => {
    await isServed('/dev/shop/billing?view=text');
    const editor = page.getByRole('textbox', { name: 'billing' });
    await editor.click();
    await fixture.config('set', 'shop/billing', 'theirs=1', '--author', 'Li');
    await page.keyboard.press('Control+End');
    await page.keyboard.type('mine: 2');
    await expect.poll(() => editor.innerText(), { timeout: 30_000 }).toMatch(/mine: 2[\s\S]*theirs: 1/);
  });

  it('tells who deleted a value, and compares any two releases', async () => {
    await fixture.config('set', 'shop/billing', 'old=1', '--author', 'Li');
    await fixture.config('release', 'shop/billing');
    await fixture.config('set', 'shop/billing', '--unset', 'old', '--author', 'Li');
    await fixture.config('release', 'shop/billing');
    await fixture.config('set', 'shop/billing', 'retry.max=4');
    await fixture.config('release', 'shop/billing');
    await isServed('/dev/shop/billing?view=history');
    await page.getByRole('searchbox', { name: 'Filter by changed key' }).fill('old');
    const found = page.getByRole('navigation', { name: 'History' }).getByRole('link');
    await expect.poll(() => found.count(), { timeout: 30_000 }).toBe(2);
    await text('old · Li').waitFor();
    await page.getByRole('combobox', { name: 'Compare with' }).selectOption('release 1');
    await text('theirs').waitFor();
    expect(await obstacles(page)).toEqual([]);
  });

  it('undoes everything that was released together', async () => {
    const li = new CenterClient({ url: fixture.url, author: { kind: 'person', name: 'Li' } });
    const together = ['billing', 'limits'].map((namespace) => ({ env: 'dev', app: 'shop', namespace }));
    const documents = together.map(({ app, namespace }) => ({ app, namespace }));
    const release = async (shared: string): Promise<void> => {
      for (const name of together) await li.editDraft(name, { set: { shared } });
      await li.release({ env: 'dev', documents });
    };
    const values = async (): Promise<readonly unknown[]> => {
      const states = await Promise.all(together.map((name) => li.namespace(name)));
      return states.map(({ current }) => /^shared: (.*)$/m.exec(current?.content ?? '')?.[1]);
    };
    await li.createNamespace('shop', { name: 'limits' });
    await release('old');
    await release('new');
    expect(await values()).toEqual(['new', 'new']);
    await isServed('/dev');
    await page.getByRole('button', { name: 'Roll back' }).first().click();
    await expect.poll(values, { timeout: 30_000 }).toEqual(['old', 'old']);
  });

  it('speaks Chinese, turns dark, and tells what changed', async () => {
    await isServed('/dev');
    await text('Recent changes').waitFor();
    await page.getByRole('button', { name: 'Toggle dark mode' }).click();
    await page.getByRole('button', { name: '中文' }).click();
    await text('最近变更').waitFor();
    expect(await obstacles(page)).toEqual([]);
    expect(await page.evaluate('document.documentElement.dataset.theme')).toBe('dark');
  });

  it('does not let pages of other addresses write', async () => {
    const other = await page.context().newPage();
    await other.goto(`${fixture.url.replace('127.0.0.1', 'localhost')}/console/`);
    const answer = await other.evaluate(
      (url) =>
        fetch(`${url}/api/v1/apps`, {
          method: 'POST',
          headers: { 'content-type': 'application/json', 'conclave-author': 'person Eve' },
          body: '{"name":"eve"}',
        }).then(
          () => 'sent',
          () => 'refused',
        ),
      fixture.url,
    );
    expect(answer).toBe('refused');
    expect((await (await fetch(`${fixture.url}/api/v1/apps`)).json()) as unknown[]).toHaveLength(1);
  });
});
