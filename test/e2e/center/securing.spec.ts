import { readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { CenterClient } from '@conclave/center-api';
import { type ConclaveClient, type ConfigRef } from '@conclave/client';
import { type Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { MemberProcess } from '../../members/member-process.js';
import { browserPath, obstacles, overflows, submitLogin } from './browser.js';
import { CenterFixture } from './center-fixture.js';
import { Retries } from './retries.js';
import { usePage } from './use-page.js';

const env = 'prod';
const apps = ['bank', 'shop'] as const;
const instancesPerApp = 2;
const password = 'a-password-for-everybody';
const author = { kind: 'person', name: 'Ann' } as const;

/** The browser notes each answer that asks for a login, and each refused link. */
const isExpected = (complaint: string): boolean =>
  /40[139] \((Unauthorized|Forbidden|Conflict)\)/.test(complaint);

describe.skipIf(browserPath === undefined)('a store that is secured while programs use it', () => {
  const openedPage = usePage(isExpected);
  const tokens = new Map<string, string>();
  let page: Page;
  let fixture: CenterFixture;
  let fleet: readonly { readonly client: ConclaveClient; readonly retries: ConfigRef<Retries> }[] = [];

  beforeAll(async () => {
    page = openedPage();
    fixture = await CenterFixture.start('conclave');
    const anybody = new CenterClient({ url: fixture.url, author });
    await anybody.createEnv({ name: env });
    for (const app of apps) {
      await anybody.createApp({ name: app });
      await anybody.createNamespace(app, { name: 'billing' });
    }
    await release(anybody, 1);
    await startFleet();
    await page.goto(`${fixture.url}/console/${env}`);
  });
  afterAll(async () => {
    vi.unstubAllEnvs();
    await fixture.end();
  });

  async function release(center: CenterClient, max: number): Promise<void> {
    for (const app of apps)
      await center.editDraft({ env, app, namespace: 'billing' }, { set: { 'retry.max': max } });
    await center.release({ env, documents: apps.map((app) => ({ app, namespace: 'billing' })) });
  }

  /** Ends all instances, and starts them with the tokens that there are. */
  async function startFleet(): Promise<void> {
    await Promise.all(fleet.map(({ client }) => client.close()));
    const places = apps.flatMap((app) => Array.from({ length: instancesPerApp }, (_, at) => ({ app, at })));
    fleet = await Promise.all(
      places.map(async ({ app, at }) => {
        vi.stubEnv('CONCLAVE_TOKEN', tokens.get(app) ?? '');
        const identity = { app, env, instanceId: `${app}-${at}` };
        const client = fixture.client({ config: { ...identity, cache: false, environment: {} } });
        return { client, retries: await client.config.ref(Retries) };
      }),
    );
  }

  const text = (words: string | RegExp) => page.getByText(words).first();

  it('shows who would be shut out, and gives each app a token', async () => {
    await page.getByRole('link', { name: 'Settings' }).click();
    await page.getByLabel('Password').fill(password);
    await page.getByRole('button', { name: 'Create root' }).click();
    await text('4 clients will lose access').waitFor();
    expect(await page.getByRole('button', { name: 'Enable authentication' }).isDisabled()).toBe(true);
    expect(await obstacles(page)).toEqual([]);
    for (const app of apps) {
      await page.getByRole('row', { name: app }).getByRole('button', { name: 'Issue token' }).click();
      await page.getByLabel('Key prefix').fill(`${app}/cache/`);
      await page.getByRole('button', { name: 'Create token' }).click();
      const line = await page.getByRole('dialog').locator('pre').first().innerText();
      expect(line).toMatch(new RegExp(`^CONCLAVE_TOKEN=${app}@${env}/\\w+:[\\w-]+$`));
      expect(await obstacles(page)).toEqual([]);
      tokens.set(app, line.slice(line.indexOf('=') + 1));
      await page.getByRole('button', { name: 'Done' }).click();
    }
    const created = await new CenterClient({ url: fixture.url }).appTokens();
    for (const { app, rights } of created)
      expect(rights, 'typed without "Add"').toContainEqual(expect.objectContaining({ key: `${app}/cache/` }));
  });

  it('asks for logins when all have one, and no instance loses its configuration', async () => {
    await startFleet();
    await text('All 4 clients have valid credentials.').waitFor();
    await page.getByRole('button', { name: 'Enable authentication' }).click();
    await submitLogin(page, 'root', password);
    await text('Authentication is enabled.').waitFor();
    expect(await obstacles(page)).toEqual([]);
    await release(new CenterClient({ url: fixture.url, author, user: { name: 'root', password } }), 2);
    await expect.poll(() => fleet.map(({ retries }) => retries.value.max)).toEqual([2, 2, 2, 2]);
    await text(
      'None of these clients was denied access. The Overview lists earlier rejected logins of app tokens.',
    ).waitFor();
  });

  it('shows the name in every row on a phone', async () => {
    const desktop = page.viewportSize()!;
    await page.setViewportSize({ width: 390, height: 844 });
    await expect.poll(() => overflows(page)).toEqual([]);
    await page.evaluate(
      `for (const table of document.querySelectorAll('.stacked')) table.classList.remove('stacked')`,
    );
    expect(await overflows(page), 'with the layout for desktops').toContainEqual(
      expect.stringMatching(/ px$/),
    );
    await page.setViewportSize(desktop);
  });

  it('takes a token away, and names who was refused', async () => {
    await page
      .getByRole('row', { name: /shop.*2 clients/ })
      .getByRole('button', { name: 'Revoke' })
      .click();
    await text('2 clients use this token and will lose access immediately.').waitFor();
    await page.getByLabel('Type shop to confirm').fill('shop');
    await page.keyboard.press('Enter');
    await text('2 clients were denied access recently.').waitFor();
    expect(fleet.map(({ retries }) => retries.value.max)).toEqual([2, 2, 2, 2]);
  });
});

describe.skipIf(browserPath === undefined)('the link for the first administrator', () => {
  const openedPage = usePage(isExpected);
  let member: MemberProcess;

  beforeAll(async () => {
    member = await MemberProcess.create('conclave', { flags: ['--require-auth', '--bcrypt-cost=4'] });
    await member.start();
  });
  afterAll(() => member.remove());

  it('lets in whoever has it, once, and leaves no trace in the browser', async () => {
    const page = openedPage();
    const file = join(member.dataDirectory, 'first-administrator');
    await expect.poll(() => statSync(file, { throwIfNoEntry: false })?.isFile()).toBe(true);
    const [link = ''] = readFileSync(file, 'utf8').split('\n');
    const choose = async (): Promise<void> => {
      await page.getByLabel('Password').fill(password);
      await page.keyboard.press('Enter');
    };
    await page.goto(`${member.url}/console/`);
    await page.getByText('To create the first administrator, open the link').waitFor();
    await page.goto(`${link}x`);
    await choose();
    await page.getByText(/this link does not belong to this member; open the one in the file/).waitFor();
    await page.goto(link);
    await page.waitForURL((url) => url.hash === '');
    expect(await obstacles(page)).toEqual([]);
    await choose();
    await page.getByRole('heading', { name: 'Release your first value' }).waitFor();
    await page.goBack();
    expect(page.url()).not.toContain('#');
    await page.goto(link);
    await choose();
    await page.getByText(/an administrator already exists/).waitFor();
  });
});
