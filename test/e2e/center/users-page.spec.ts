import { CenterClient } from '@conclave/center-api';
import { type Locator, type Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { browserPath, obstacles } from './browser.js';
import { CenterFixture } from './center-fixture.js';
import { usePage } from './use-page.js';

const password = 'first password';
const author = { kind: 'person', name: 'Ann' } as const;
const name = { env: 'prod', app: 'shop', namespace: 'main' };

describe.skipIf(browserPath === undefined)('users and roles in the console', () => {
  // Logins end and passwords are wrong on purpose.
  const openedPage = usePage((complaint) => /status of 40[013]|WebSocket/.test(complaint));
  let fixture: CenterFixture;
  let root: CenterClient;
  let page: Page;
  const button = (label: string): Locator => page.getByRole('button', { name: label, exact: true });
  const dialog = (): Locator => page.getByRole('dialog');
  const submit = async (): Promise<void> => {
    await dialog().locator('[type=submit]').click();
    await dialog().waitFor({ state: 'detached' });
  };
  const logIn = async (user: string, given = password): Promise<void> => {
    await page.context().clearCookies();
    await page.goto(`${fixture.url}/console/prod`);
    await page.getByLabel('Username').fill(user);
    await page.getByLabel('Password').fill(given);
    await button('Log in').click();
  };

  beforeAll(async () => {
    page = openedPage();
    fixture = await CenterFixture.start('conclave');
    root = new CenterClient({ url: fixture.url, author, user: { name: 'root', password } });
    await root.createEnv({ name: 'prod', isProduction: true });
    await root.createApp({ name: 'shop' });
    await root.createNamespace('shop', { name: 'main' });
    for (const max of [1, 2]) {
      await root.editDraft(name, { set: { max } });
      await root.release({ env: 'prod', documents: [{ app: 'shop', namespace: 'main' }] });
    }
    await root.createAdministrator({ password });
    await root.enableAuthentication({ mayShutOut: 10 });
  });

  afterAll(() => fixture.end());

  it('lets root add a user, change their roles and password, and read it in the audit log', async () => {
    await logIn('root');
    await page.getByRole('link', { name: 'Users' }).click();
    await button('Add user').click();
    await dialog().getByLabel('Username').fill('bob');
    await dialog().getByLabel('Password', { exact: true }).fill('temporary');
    await dialog().getByLabel('App', { exact: true }).fill('shop');
    expect(await obstacles(page)).toEqual([]);
    await submit();
    const bob = page.getByRole('row').filter({ hasText: 'bob' });
    await bob.getByRole('button', { name: 'Grant role' }).click();
    await dialog().locator('select').selectOption('releaser');
    await dialog().getByLabel('Environment').fill('prod');
    await dialog().getByLabel('App', { exact: true }).fill('shop');
    await submit();
    await button('Revoke releaser prod/shop/* from bob').click();
    await submit();
    await bob.getByRole('button', { name: 'Reset password' }).click();
    await dialog().getByLabel('New password').fill(password);
    await submit();
    expect((await root.users.list())[0]).toEqual({ name: 'bob', roles: ['config:viewer:*/shop/*'] });
    expect(await button('Revoke root from root').getAttribute('aria-description')).toContain('requires');
    expect(await obstacles(page)).toEqual([]);

    await page.getByRole('link', { name: 'Audit' }).click();
    for (const text of [
      'Granted releaser prod/shop/* to bob',
      'Enabled authentication',
      'first administrator, root',
    ])
      await page.getByRole('link', { name: text }).waitFor();
  });

  it('disables what a viewer cannot use, and gives the reason to the keyboard', async () => {
    await logIn('bob');
    const rollBack = button('Roll back');
    await rollBack.press('Enter');
    expect(await dialog().count()).toBe(0);
    const shown = await page.evaluate(`getComputedStyle(document.activeElement, '::after').content`);
    expect(shown).toContain('Requires the releaser role for prod/shop/main');
    expect(await page.getByRole('link', { name: 'Users' }).getAttribute('aria-disabled')).toBe('true');
    expect(await obstacles(page)).toEqual([]);
    await rollBack.blur();
    await page.keyboard.type('gu');
    await page.getByText('Requires the root role.').waitFor();
    await page.keyboard.press('Control+k');
    await page.keyboard.type('import');
    await dialog().getByText('Requires the editor role').waitFor();
    await page.keyboard.press('Enter');
    expect(new URL(page.url()).pathname).toBe('/console/prod');
    await page.keyboard.press('Escape');
  });

  it('applies a new role to the open page, and confirms a rollback in production', async () => {
    await root.users.grantRole('bob', 'config:releaser:prod/shop/*');
    await button('Roll back').click();
    await page.getByRole('heading', { name: 'Roll back shop/main in prod?' }).waitFor();
    expect(await root.releases(name)).toHaveLength(2);
    await dialog().getByRole('button', { name: 'Roll back' }).click();
    await expect.poll(() => root.releases(name)).toHaveLength(3);
  });

  it('helps a user without roles, who can change their password and stays logged in', async () => {
    await root.users.create({ name: 'new', password });
    await logIn('new');
    await page.getByRole('heading', { name: 'You have no roles yet' }).waitFor();
    await button('My account').click();
    await button('Change password').click();
    await dialog().getByLabel('Current password').fill(password);
    await dialog().getByLabel('New password').fill('second password');
    await dialog().locator('[type=submit]').click();
    await expect
      .poll(async () => (await root.audit({ action: 'password-changed' })).entries)
      .toMatchObject([{ subject: 'new' }]);
    await root.users.grantRole('new', 'config:viewer:*/shop/*');
    await page.getByText('Recent changes').waitFor();
  });
});
