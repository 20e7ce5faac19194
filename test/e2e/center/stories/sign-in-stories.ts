import { type CenterClient, signInPath } from '@conclave/center-api';
import { type Locator, type Page } from 'playwright-core';
import { beforeAll, expect, it, onTestFinished } from 'vitest';
import { type TestProvider } from '../../../identity/test-provider.js';
import { TokenIssuer } from '../../../identity/token-issuer.js';
import { groupStory, signInAs } from './group-story.js';
import { type ProductionConsole } from './production-console.js';

export function signInStories(ui: ProductionConsole): void {
  let provider: TestProvider;
  /** Stays logged in as root. */
  let rootPage: Page;
  beforeAll(async () => {
    provider = await ui.fixture.startProvider();
    rootPage = await ui.newPage();
    await ui.openAs('root', '/-/sso', rootPage);
    await ui.forgetSession();
    return () => rootPage.close();
  });

  const button = (within: Page | Locator, name: string): Locator =>
    within.getByRole('button', { name, exact: true });
  const panel = (name: string): Locator => rootPage.getByRole('region', { name });
  const client = (session?: string): CenterClient => ui.fixture.connectCenter({ session });

  async function submit(opener: Locator, fields: Readonly<Record<string, string>>): Promise<void> {
    const dialog = opener.page().getByRole('dialog');
    await opener.click();
    for (const [label, value] of Object.entries(fields))
      await dialog.getByLabel(label, { exact: true }).fill(value);
    await dialog.locator('[type=submit]').click();
    await dialog.waitFor({ state: 'detached' });
  }

  async function openAsPerson(account: string, path: string): Promise<void> {
    await ui.forgetSession();
    await ui.open(path);
    await signInAs(ui.page, account);
  }

  it('lets root configure the provider, and keeps the secret in a later change', async () => {
    const { issuer, clientId, clientSecret = '', contact } = provider.settings;
    const configure = button(rootPage, 'Configure provider');
    await rootPage.getByText(ui.fixture.url + signInPath).waitFor();
    await submit(configure, {
      'Issuer URL': issuer,
      'Client ID': clientId,
      'Client secret': clientSecret,
      Contact: contact,
    });
    await submit(configure, { 'Allowed groups': 'ops\nteam, a' });
    expect((await ui.fixture.root.signIn.settings()).provider?.allowedGroups).toEqual(['ops', 'team, a']);
    await submit(configure, { 'Provider name': 'Test provider', 'Allowed groups': '' });
    expect((await ui.fixture.root.signIn.settings()).provider).toMatchObject({
      label: 'Test provider',
      hasClientSecret: true,
    });
    await ui.expectAccessible(rootPage);
  });

  it('signs in at one member, continues at another, gains and loses a group role, and logs out', async () => {
    ui.expectErrors(/status of 40[13]|WebSocket/);
    await groupStory({ page: ui.page, root: ui.fixture.root, provider, urls: ui.fixture.cluster.urls });
  });

  it('explains a canceled sign-in, and returns to the first page after a retry', async () => {
    const { page } = ui;
    ui.expectErrors(/status of 401.*sso-callback/);
    let callbacks = 0;
    page.on('request', (request) => (callbacks += Number(request.url().endsWith('/sso-callback'))));
    await ui.open('/-/cli?code=BCDF-GHJK');
    await ui.button('Sign in with Test provider').click();
    await ui.button('Cancel').click();
    await ui.text('access_denied').waitFor();
    expect(page.url()).toBe(ui.fixture.url + signInPath);
    await page.reload();
    await ui.text('No sign-in is in progress').waitFor();
    await signInAs(page, 'ann');
    expect(await ui.field('Code').inputValue()).toBe('');
    expect(callbacks).toBe(2);
  });

  it('denies and confirms CLI logins without a role, and revokes the session', async () => {
    ui.expectErrors(/status of 404.*lookup/);
    const { sessions } = client();
    const [denied, confirmed] = [await sessions.startCliLogin(), await sessions.startCliLogin()];
    const type = async (code: string): Promise<void> => {
      await ui.field('Code').fill(code.toLowerCase());
      await ui.page.keyboard.press('Enter');
    };
    await type(denied.code);
    await ui.button('Deny').click();
    await ui.text('Login denied').waitFor();
    expect(await sessions.cliLoginResult(denied)).toEqual({ state: 'ended' });
    await type(denied.code);
    await ui.text('already used').waitFor();
    await type(confirmed.code);
    await ui.text('will act as person:ann').waitFor();
    expect(await ui.page.locator('dd').first().innerText()).toBe('127.0.0.1');
    await ui.expectAccessible();
    await ui.button('Confirm login').click();
    await ui.text('Login confirmed').waitFor();
    expect((await client(confirmed.token).session()).user).toBe('person:ann');
    await ui.remove(button(ui.role('listitem').filter({ hasText: 'CLI' }), 'Revoke'), /^\/sessions\/.+/);
    await expect(client(confirmed.token).apps()).rejects.toMatchObject({ code: 'login-needed' });
  });

  // A request to a route for root would log a 403, which fails the story.
  it("lets an app's admin manage its tokens and roles", async () => {
    const { page, dialog, fixture } = ui;
    const rights = [{ key: 'legacy/', isPrefix: true, access: 'read' }] as const;
    const old = await fixture.root.createAppToken({ app: 'shop', env: 'dev', rights });
    const scope = '/conclave/scopes/dev/shop/';
    await fixture.cli('root', 'role', 'revoke-permission', old.name, '--prefix', scope);
    await ui.open('/-/users', rootPage);
    await submit(button(rootPage, 'Add group'), { Group: 'leads', App: 'shop' });
    await fixture.root.users.grantRole('group:leads', 'config:admin:dev/shop/*');
    provider.accounts.set('li', { groups: ['leads'] });
    await openAsPerson('li', '/dev/shop/-/access');
    await page.locator('.app-token', { hasText: old.name }).getByText('Create a new token').waitFor();
    await ui.button('New token').click();
    await dialog.getByText('ask root to create the token').waitFor();
    await dialog.getByText('legacy/').waitFor();
    await ui.button('Create token').click();
    await ui.button('Show connection URL').click();
    await dialog.getByText('CONCLAVE_URL=').waitFor();
    await ui.button('Done').click();
    await ui.remove(
      button(page.locator('.app-token', { hasText: old.name }), 'Revoke'),
      `/tokens/${old.name}`,
    );
    await submit(ui.button('Grant role'), { Username: 'person:ann' });
    await ui.remove(ui.button('Revoke viewer dev/shop/* from person:ann'), '/users/person:ann/roles');
    expect(await ui.button('Revoke admin */shop/* from shop-admin').isDisabled()).toBe(true);
    expect(await page.locator('main').innerText()).not.toMatch(/pay-|person:ann/);
    await ui.expectAccessible();
  });

  it('shows who triggered a pipeline, and stops the linked person from approving', async () => {
    const { root } = ui.fixture;
    const ci = await TokenIssuer.start();
    onTestFinished(() => ci.close());
    const login = 'ci:127.0.0.1:1001';
    await rootPage.getByRole('link', { name: 'Sign-in', exact: true }).click();
    await submit(button(rootPage, 'Add rule'), {
      'Rule name': 'deploy',
      'Repository ID': '4242',
      'Git ref': 'refs/heads/main',
      Audience: 'conclave',
      'Issuer URL': ci.url,
    });
    await submit(button(rootPage, 'Link account'), { Account: login, Person: 'person:li' });
    for (const name of ['pipeline:deploy', 'person:li'])
      await root.users.grantRole(name, 'config:releaser:*/shop/*');
    const pipeline = client((await client().sessions.logInPipeline({ idToken: ci.token() })).token);
    const main = { app: 'shop', namespace: 'main' };
    for (const env of ['dev', 'prod'])
      await pipeline.editDraft({ env, ...main }, { set: { 'retry.max': 9 } });
    await pipeline.release({ env: 'dev', documents: [main] });
    await expect(pipeline.release({ env: 'prod', documents: [main] })).rejects.toHaveProperty('approval');
    const { id } = (await root.approvals.list('prod')).requests.find(({ state }) => state === 'pending')!;
    for (const path of [
      '/dev/shop',
      '/dev/shop/main?view=history',
      '/dev/-/audit',
      `/prod/-/approvals/${id}`,
    ]) {
      await ui.open(path);
      const link = ui.page.getByRole('link', { name: 'run triggered by dev-1', exact: true }).last();
      expect(await link.getAttribute('href')).toContain('/example/shop/actions/runs/77');
    }
    expect(await ui.button('Approve').getAttribute('aria-description')).toContain('linked to you');
    await ui.remove(button(rootPage, 'Unlink'), `/sign-in/links/${login}`);
    await ui.remove(button(panel('Pipeline rules'), 'Remove'), '/sign-in/rules/deploy');
  });

  it('reports too many groups to the person and to root', async () => {
    provider.accounts.set('li', { groups: undefined, hasgroups: true });
    await openAsPerson('li', '/dev');
    await ui.text(/too many groups.*#platform-team/).waitFor();
    expect(await ui.button('person:li').getAttribute('data-letters')).toBe('li');
    await ui.button('person:li').click();
    await ui.dialog.getByRole('link', { name: 'CLI login and sessions' }).waitFor();
    expect(await ui.button('Change password').count()).toBe(0);
    await rootPage.getByRole('link', { name: 'Users', exact: true }).click();
    await rootPage.getByRole('row', { name: /person:li.*too many groups/ }).waitFor();
  });

  it('blocks and unblocks a person, and removes the provider', async () => {
    ui.expectErrors(/status of 40[13]|WebSocket/);
    const row = rootPage.getByRole('row', { name: 'person:li' });
    await ui.remove(button(row, 'Remove'), '/users/person:li');
    await signInAs(ui.page, 'li');
    await ui.text('was removed and cannot sign in').waitFor();
    await ui.remove(button(row, 'Unblock'), '/users/person:li/block');
    await signInAs(ui.page, 'li');
    await ui.text('You have no roles yet').waitFor();
    await ui.text('too many groups').waitFor();
    await rootPage.getByRole('link', { name: 'Sign-in', exact: true }).click();
    await ui.remove(button(panel('Single sign-on'), 'Remove'), '/sign-in/provider');
    await ui.page.reload();
    await ui.text('Enter your username and password').waitFor();
    await rootPage.getByRole('link', { name: 'Audit' }).click();
    await rootPage.getByRole('link', { name: 'Unblocked person:li' }).waitFor();
  });
}
