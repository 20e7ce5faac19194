import { type Failure, failureStatus } from '@conclave/center-api';
import { type ConclaveClient } from '@conclave/client';
import { beforeAll, beforeEach, describe, expect, it, vi } from 'vitest';
import { browserPath } from '../browser.js';
import { intercept } from '../intercept.js';
import { addBilling, type Billing } from './billing.js';
import { connectionUrlStories } from './connection-url-stories.js';
import { failoverStories } from './failover-stories.js';
import { ProductionConsole } from './production-console.js';
import { secretStories } from './secret-stories.js';
import { signInStories } from './sign-in-stories.js';

const quotaBytes = 32 * 2 ** 20;

describe.skipIf(browserPath === undefined)('the console of a cluster', () => {
  const ui = ProductionConsole.use({ centers: 2, flags: [`--quota-backend-bytes=${quotaBytes}`] });

  describe('connection URLs', () => connectionUrlStories(ui));
  describe('secrets', () => secretStories(ui));
  describe('signing in and delegation', () => signInStories(ui));
  describe("a member's failover", () => failoverStories(ui));

  describe('editing without quorum', () => {
    let billing: Billing;
    beforeAll(async () => {
      billing = await addBilling(ui.fixture, 'cart');
      await billing.release({ 'retry.max': 3 });
      await ui.openAs('cart-editor', '/dev/cart/billing');
      await ui.button('Edit retry.max').waitFor();
    });
    // The browser logs an error for every failed request.
    beforeEach(() => ui.expectErrors(/status of 50[23]|WebSocket/));

    /** Stops two of three members while the function runs. */
    async function withoutQuorum(act: () => Promise<void>): Promise<void> {
      const others = ui.fixture.cluster.members.slice(1);
      await Promise.all(others.map((member) => member.stop('SIGKILL')));
      try {
        await act();
      } finally {
        await Promise.all(others.map((member) => member.start()));
      }
    }
    const content = async (): Promise<string | undefined> =>
      (await billing.team.viewer.namespace(billing.name)).draft?.content;

    async function enter(value: string): Promise<void> {
      await ui.button('Edit retry.max').click();
      await ui.role('textbox', 'retry.max').fill(value);
      await ui.page.keyboard.press('Enter');
    }

    it('keeps an entered value, and saves it when the members are back', async () => {
      await withoutQuorum(async () => {
        await enter('5');
        await ui.text('Not saved yet').waitFor();
        expect(await ui.button('Edit retry.max').innerText()).toBe('5');
      });
      await ui.text('3 → 5').waitFor();
      await ui.text('Not saved yet').waitFor({ state: 'detached' });
      expect(await content()).toMatch(/max: 5/);
    });

    it('saves an edit again whose response was lost', async () => {
      const json: Failure = { code: 'unknown-outcome', message: 'the response was lost' };
      const failing = { status: failureStatus[json.code], json };
      let attempts = 0;
      await intercept(ui.page, '*/draft', ({ url }) => (++attempts === 1 ? failing : { forwardTo: url }));
      await enter('6');
      await ui.text('3 → 6').waitFor();
      expect(await content()).toMatch(/max: 6/);
    });

    it('keeps entered text, too', async () => {
      await ui.page.getByRole('link', { name: 'Text', exact: true }).click();
      await withoutQuorum(async () => {
        await ui.page.locator('.cm-content').press('Control+End');
        await ui.page.keyboard.insertText('note: typed while away\n');
        await ui.text('Not saved yet').waitFor();
      });
      await expect.poll(content).toMatch(/note: typed while away/);
      await ui.text('Not saved yet').waitFor({ state: 'detached' });
    });

    it('shows why the session cannot be read, instead of a blank page', async () => {
      const { page } = ui;
      const json: Failure = { code: 'unavailable', message: 'the store is unavailable' };
      await intercept(page, '*/api/v1/session', () => ({ status: failureStatus.unavailable, json }));
      await page.reload();
      await expect.poll(() => page.locator('.connecting').getByRole('alert').innerText()).toBe(json.message);
      await page.goto('about:blank');
    });
  });

  describe('the Cluster page', () => {
    const textOf = (name: string) => expect.poll(() => ui.region(name).innerText());
    const overwrite = (): Promise<unknown> => client.kv.put('filler', 'x'.repeat(quotaBytes / 100));
    let client: ConclaveClient;
    beforeAll(() => {
      client = ui.fixture.client({ endpoints: [ui.fixture.url], onWarning: () => undefined });
    });
    // Without quorum the frame's own requests fail.
    beforeEach(() => ui.expectErrors(/status of 503|WebSocket/));

    it('shows members, quorum and the last backup', async () => {
      await ui.openAs('pay-viewer', '/prod');
      await textOf('Needs attention').toContain('No issues.');
      await ui.role('link', 'Cluster').click();
      await textOf('Quorum').toContain('3 of 3 members, 1 may fail');
      await textOf('Last backup').toMatch(/Taken by m\d on /);
      await textOf('m1').toContain('serves this console');
      for (const { name, url } of ui.fixture.cluster.members) {
        await textOf(name).toContain(url);
        await textOf(name).toMatch(
          /Lag\s+0 entries\s+Storage\s+[\d.]+ \w+ of 32 MiB\s+Disk sync p99\s+[\d.]+ m?s/,
        );
      }
      const roles = async (): Promise<string[]> =>
        (await ui.page.locator('.member .chip').allInnerTexts()).sort();
      await expect.poll(roles).toEqual(['Follower', 'Follower', 'Leader']);
      expect(await ui.page.title()).toBe('Cluster · Conclave');
    });

    it('warns on the overview from 80% of the quota', async () => {
      for (let percent = 0; percent < 81; percent++) await overwrite();
      await ui.open('/prod');
      const warning = ui.role('link', /Storage on m\d is at \d+% of the quota/);
      expect(await warning.innerText()).toMatch(/conclave alarm recover.*delete keys or raise/s);
      await warning.click();
      await ui.region('Quorum').waitFor();
    });

    it('charts the requests, latency, leases and size of the connected member', async () => {
      await vi.waitFor(async () => {
        const { length } = await client.leases.list();
        expect(length).toBeGreaterThan(0);
        expect(await ui.region('Watchers and leases').innerText()).toMatch(new RegExp(`Leases ${length}\\b`));
      });
      await textOf('Storage').toContain('Quota 32 MiB');
      for (const chart of ['Requests', 'Request latency'])
        await expect.poll(() => ui.region(chart).locator('path.series-0').getAttribute('d')).toMatch(/^M/);
      await ui.expectAccessible();
    });

    it('names the command that recovers a full store, and the command clears the alarm', async () => {
      await expect(async () => {
        for (let writes = 0; writes < 200; writes++) await overwrite();
      }).rejects.toThrow('space');
      const alarm = ui.role('status').filter({ hasText: 'NOSPACE alarm' });
      const [, ...words] = (await alarm.locator('code').first().innerText()).split(' ');
      const { code, stderr } = await ui.fixture.cli('root', ...words);
      expect(code, stderr).toBe(0);
      await expect.poll(() => ui.page.locator('.cluster .notice').count()).toBe(0);
    });

    it('warns about an unreachable member', async () => {
      await ui.fixture.cluster.members[2]!.stop();
      await textOf('Quorum').toContain('2 of 3 members, none may fail');
      await textOf('m3').toContain('Unreachable');
      await ui.open('/prod');
      await ui.role('link', /Member m3 is unreachable/).waitFor();
      expect(await ui.page.getByText('No issues.').count()).toBe(0);
    });

    it('loads without quorum', async () => {
      await ui.fixture.cluster.members[1]!.stop('SIGKILL');
      await ui.open('/-/cluster');
      await textOf('Quorum').toContain('1 of 3 members, no quorum');
      await textOf('m3').toContain('Unreachable at least since');
      await ui.text('No leader: writes and locks are unavailable').waitFor();
      await ui.expectAccessible();
    });

    it('logs out without quorum', async () => {
      ui.expectErrors(/status of (401|502)/);
      await ui.button('pay-viewer').click();
      await ui.button('Log out').click();
      await ui.role('heading', 'Log in').waitFor();
      expect(await ui.page.context().cookies()).toEqual([]);
    });
  });
});
