import { CenterClient, type Failure, type FrozenDraft, type JobStatus } from '@conclave/center-api';
import { type Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { sdkInstallation } from '../../docs/sdk-installation.js';
import { browserPath, clickTwice, obstacles } from './browser.js';
import { CenterFixture } from './center-fixture.js';
import { intercept } from './intercept.js';
import { Retries } from './retries.js';
import { abortedRollout, blockedDraft, statusWith } from './sheets/rollout-answers.js';
import { usePage } from './use-page.js';

describe.skipIf(browserPath === undefined)('the console without authentication', () => {
  const openedPage = usePage((complaint) =>
    /status of (502 .*\/rollbacks|503 .*\/(envs|cluster)|500 .*\/apps|404 .*\/gone\b.*)$/.test(complaint),
  );
  let fixture: CenterFixture;
  let center: CenterClient;
  let page: Page;

  beforeAll(async () => {
    page = openedPage();
    fixture = await CenterFixture.start('conclave');
    center = new CenterClient({ url: fixture.url, author: { kind: 'person', name: 'Li' } });
  });
  afterAll(() => fixture.end());

  const open = (path: string): Promise<unknown> => page.goto(`${fixture.url}/console${path}`);
  const text = (words: string | RegExp) => page.getByText(words).first();

  it('has an audit log before the first environment', async () => {
    await open('/-/environments');
    await page.getByRole('link', { name: 'Audit log' }).click();
    await page.getByRole('heading', { name: 'Audit log' }).waitFor();
  });

  it('leads from nothing to the first running instance', async () => {
    await open('/');
    await clickTwice(page.getByRole('button', { name: 'Release this value' }));
    await text('Waiting for shop').waitFor();
    const install = await page.locator('pre').first().innerText();
    expect(install.replace(' reflect-metadata', ''), 'as in the README').toBe(
      await sdkInstallation(fixture.url),
    );
    expect(await obstacles(page)).toEqual([]);
    const config = { app: 'shop', env: 'dev', instanceId: 'pod-1', cache: false, environment: {} } as const;
    const retries = await fixture.client({ config }).config.ref(Retries);
    expect(retries.value.max).toBe(3);
    await text('pod-1 applied the release').waitFor();
  });

  it('creates a connection URL for the first service, whose module then needs no options', async () => {
    await page.getByRole('button', { name: 'Create connection URL' }).click();
    await clickTwice(page.getByRole('button', { name: 'Create token' }));
    expect(await text(/^CONCLAVE_URL=/).innerText()).toContain(
      `'conclave://${new URL(fixture.url).host}?env=dev&app=shop&scope=app&token=shop@dev/`,
    );
    expect(await obstacles(page)).toEqual([]);
    await page.getByRole('button', { name: 'Done' }).click();
    expect(await page.locator('pre').nth(1).innerText()).toContain('ConclaveModule.forRoot(),');
    expect(await center.appTokens()).toHaveLength(1);
  });

  it('turns single letters off, and has the focus back after a dialog', async () => {
    const hasFocus = (label: string): Promise<void> =>
      expect.poll(() => page.evaluate('document.activeElement.ariaLabel')).toBe(label);
    await open('/dev');
    await text('Recent changes').waitFor();
    const name = page.getByRole('button', { name: 'Ann' });
    await name.focus();
    await page.keyboard.press('?');
    await page.getByRole('checkbox', { name: /single-key/ }).uncheck();
    await page.getByRole('button', { name: 'Close' }).click();
    await hasFocus('Ann');
    await page.keyboard.press('?');
    await name.press('Enter');
    await page.getByRole('dialog', { name: 'Enter your name' }).waitFor();
    await page.getByRole('button', { name: 'Save name' }).click();
    await hasFocus('Ann');
    expect(await page.getByRole('dialog').count()).toBe(0);
  });

  it('does not let pages of other addresses write', async () => {
    const other = await page.context().newPage();
    onTestFinished(() => other.close());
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

  describe('with faked responses', () => {
    beforeAll(async () => void (await center.createEnv({ name: 'prod' })));
    // An open page would keep polling for what only the fakes had.
    afterEach(() => page.goto('about:blank'));

    it('keeps the filters of the audit log in another environment, and accepts composed text', async () => {
      await open('/dev/-/audit?changed=retry.max');
      await page.getByLabel('Changed key').press('Home');
      await page.keyboard.type('abc');
      await page.getByLabel('User', { exact: true }).focus();
      const devtools = await page.context().newCDPSession(page);
      for (const text of ['z', 'zh', 'zhang'])
        await devtools.send('Input.imeSetComposition', {
          text,
          selectionStart: text.length,
          selectionEnd: text.length,
        });
      await devtools.send('Input.insertText', { text: '张' });
      await page.waitForURL(({ searchParams }) => searchParams.get('by') === '张');
      await page.getByRole('combobox', { name: 'Environment' }).selectOption('prod');
      await page.waitForURL('**/prod/-/audit?*');
      expect(Object.fromEntries(new URL(page.url()).searchParams)).toEqual({
        by: '张',
        changed: 'abcretry.max',
      });
    });

    it('advances relative times, and adds audit entries that cause no live event', async () => {
      await open('/dev/-/audit');
      await page.locator('time').first().waitFor();
      await center.coordination.addKeyPrefix('go/');
      const entry = page.locator('.list > div').filter({ hasText: 'go/' });
      const age = entry.locator('time').first();
      const first = await age.innerText();
      await expect.poll(() => age.innerText()).not.toBe(first);
    });

    it("keeps an unsaved description in another language, and follows another user's change", async () => {
      await open('/-/environments');
      const panel = page.getByRole('region', { name: 'prod' });
      const field = panel.getByRole('textbox');
      await field.fill('mine');
      await page.getByRole('button', { name: '中文' }).click();
      await page.getByRole('button', { name: 'English' }).click();
      expect(await field.inputValue()).toBe('mine');
      await center.lifecycle.changeEnv('prod', { description: 'theirs' });
      await panel.getByText('Another user has changed it to “theirs”').waitFor();
      await panel.getByRole('button', { name: 'Save' }).click();
      await panel.getByRole('status').waitFor({ state: 'detached' });
      await expect.poll(() => center.envs()).toContainEqual(expect.objectContaining({ description: 'mine' }));
      await panel.getByRole('button', { name: 'Move up', disabled: false }).waitFor();
      await center.lifecycle.changeEnv('prod', { description: 'newest' });
      await expect.poll(() => field.inputValue()).toBe('newest');
    });

    it("shows neither a deleted namespace's values, nor a purged one's history", async () => {
      const name = { env: 'dev', app: 'shop', namespace: 'gone' };
      const object = { kind: 'namespace', app: 'shop', namespace: 'gone' } as const;
      const create = async (value: string): Promise<void> => {
        await center.createNamespace('shop', { name: 'gone' });
        await center.editDraft(name, { set: { value } });
        await center.release({ env: 'dev', documents: [{ app: 'shop', namespace: 'gone' }] });
      };
      await create('before-the-purge');
      await open('/dev/shop/gone?view=history');
      const purged = page.getByText('before-the-purge');
      await purged.first().waitFor();
      await center.lifecycle.delete(object);
      const alert = page.getByRole('alert').filter({ hasText: 'was deleted' });
      await alert.getByRole('link', { name: 'Show deleted items' }).waitFor();
      expect([await purged.count(), await alert.innerText()]).toEqual([
        0,
        expect.not.stringContaining('conclave'),
      ]);
      await center.lifecycle.purge(object);
      await expect.poll(() => center.lifecycle.deleted()).toEqual([]);
      await create('after-the-purge');
      await text('after-the-purge').waitFor();
      expect(await purged.count()).toBe(0);
    });

    it('shows no member as healthy while the status cannot be reloaded', async () => {
      await open('/-/cluster');
      await text('Leader').waitFor();
      const json = { code: 'unavailable', message: 'the member cannot be reached' };
      await intercept(page, '*/api/v1/cluster', () => ({ status: 503, json }));
      await text('Status unknown').waitFor();
      expect(await page.locator('.member .good').count()).toBe(0);
    });

    const outOfService = 'member b is out of service (full): its disk is full; nothing was changed';
    it.each([
      { path: '/-/cluster', message: outOfService, place: 'banner', warning: 'Member out of service' },
      { path: '/prod', message: 'no quorum', place: 'banner', warning: 'Config center unreachable' },
      { path: '/', message: 'no quorum', place: 'alert', warning: 'no quorum' },
    ] as const)('keeps showing $warning on $path until the center responds', async (outage) => {
      const failure = { status: 503, json: { code: 'unavailable', message: outage.message } };
      const requestTimes: number[] = [];
      let recover!: () => void;
      const recovery = new Promise<void>((resolve) => (recover = resolve));
      await intercept(page, '*/api/v1/envs', ({ url }) =>
        requestTimes.push(performance.now()) <= 3 ? failure : recovery.then(() => ({ forwardTo: url })),
      );
      await open(outage.path);
      await expect.poll(() => requestTimes.length, { timeout: 30_000 }).toBe(4);

      const warning = page.getByRole(outage.place).getByText(outage.warning);
      expect(await warning.isVisible()).toBe(true);
      expect(requestTimes[3]! - requestTimes[0]!).toBeGreaterThan(1_000);
      recover();
      await warning.waitFor({ state: 'detached' });
    });

    it('reports a list that has failed to load, instead of showing it as empty', async () => {
      let hasFailed = true;
      const failure = { status: 500, json: { code: 'defect', message: 'internal error' } };
      await intercept(page, '*/api/v1/apps', ({ url }) => (hasFailed ? failure : { forwardTo: url }));
      await open('/dev/-/config');
      const alert = page.getByRole('alert').filter({ hasText: /could not be loaded.*internal error/ });
      await alert.waitFor();
      expect(await page.getByText('No apps').count()).toBe(0);
      hasFailed = false;
      await alert.getByRole('button', { name: 'Retry' }).click();
      await page.getByRole('link', { name: 'shop', exact: true }).waitFor();
      expect(await alert.count()).toBe(0);
    });

    describe('background jobs', () => {
      const at = Date.now();
      const jobs = ['a', 'b', 'c'].flatMap((member): JobStatus[] => [
        { name: 'trials', member, state: 'ok', lastSuccessAt: at },
        member === 'b'
          ? {
              name: 'purge',
              member,
              state: 'failing',
              lastFailure: { at, kind: 'permanent', message: 'bad row' },
            }
          : { name: 'purge', member, state: 'idle' },
      ]);
      const laterJob = { name: 'of-a-later-version', member: 'c', state: 'idle' };
      beforeEach(async () => {
        const json = { ...(await center.cluster()), jobs: [...jobs, laterJob] };
        await intercept(page, '*/api/v1/cluster', () => ({ json }));
      });

      it('lists a failing job under "Needs attention"', async () => {
        await open('/prod');
        await page.getByRole('link', { name: 'A background job is failing: Purge (b)' }).waitFor();
        expect(await page.getByText('No issues.').count()).toBe(0);
      });

      it('shows one row per job, with the failing one first', async () => {
        await open('/-/cluster');
        await page.getByRole('status').getByText('A background job is failing: Purge (b)').waitFor();
        const rows = page.getByRole('region', { name: 'Background jobs' }).locator('tbody tr');
        expect(await rows.allInnerTexts()).toEqual([
          expect.stringMatching(/^Purge.*Failing b.*· b\s+bad row/s),
          expect.stringMatching(/^Trials.*OK 3 members/s),
          expect.stringMatching(/^of-a-later-version\s+Idle c/),
        ]);
        expect(await obstacles(page)).toEqual([]);
      });
    });
    describe('an aborted rollout with frozen content', () => {
      let frozen: FrozenDraft | undefined;
      beforeEach(async () => {
        frozen = blockedDraft;
        await intercept(page, '*/api/v1/*rollouts*', ({ url }) => ({
          json: url.endsWith('/example') ? abortedRollout(frozen) : [abortedRollout(frozen)],
        }));
        await intercept(page, '*/api/v1/status', () => ({ json: statusWith(abortedRollout(frozen)) }));
      });

      it.each([
        ['/prod', 'Not back in the draft'],
        ['/prod/shop/billing', 'its content is not back in the draft yet'],
      ])('is pointed out on %s', async (path, text) => {
        await open(path);
        await expect.poll(() => page.locator('main').innerText()).toContain(text);
      });

      it('shows the content and the problem until the content is back', async () => {
        await open('/prod/-/rollouts/example');
        const panel = page.getByRole('region', { name: 'Rollout content of shop / billing' });
        const restored = page.getByText('The changes are in the draft again');
        expect(await panel.locator('pre').textContent()).toBe(blockedDraft.content);
        expect(await panel.innerText()).toContain(blockedDraft.problem);
        expect([await restored.count(), await obstacles(page)]).toEqual([0, []]);
        frozen = { format: blockedDraft.format, content: blockedDraft.content };
        await panel.getByText('returns to the draft in a moment').waitFor();
        frozen = undefined;
        await restored.waitFor();
        expect(await panel.count()).toBe(0);
      });
    });
    describe('a rollback whose response is lost', () => {
      const lost: Failure = { code: 'unknown-outcome', message: 'the response was lost' };
      // Without live events, only the console's own reload can show the rollback. They stay off for this page.
      beforeAll(async () => void (await page.routeWebSocket(/\/live/, () => undefined)));

      const billingIn = (env: string) => ({ env, app: 'shop', namespace: 'billing' });
      const currentIn = async (env: string) => (await center.namespace(billingIn(env))).current?.release;

      /** Creates two releases and loses the first rollback's response. Returns the `seenRelease` of all attempts. */
      async function loseRollback(env: string, isApplied: boolean): Promise<readonly unknown[]> {
        await center.createEnv({ name: env });
        for (const max of [1, 2]) {
          await center.editDraft(billingIn(env), { set: { max } });
          await center.release({ env, documents: [{ app: 'shop', namespace: 'billing' }] });
        }
        const seen: unknown[] = [];
        await intercept(page, '*/rollbacks', async ({ url, headers, postData: body = '' }) => {
          const { seenRelease, dryRun } = JSON.parse(body) as { seenRelease?: string; dryRun?: boolean };
          if (dryRun === true) return { forwardTo: url };
          seen.push(seenRelease);
          if (seen.length > 1) return { forwardTo: url };
          if (isApplied) await fetch(url, { method: 'POST', headers, body });
          return { status: 502, json: lost };
        });
        return seen;
      }

      it('leaves no second click on the overview', async () => {
        await loseRollback('overview', true);
        await open('/overview');
        const button = page.getByRole('button', { name: 'Roll back' });
        await button.click();
        await page.getByRole('alert').getByText('The outcome of your last change is unknown').waitFor();
        await page.locator('main').getByText('Rollback to release 1').first().waitFor();
        expect([await button.count(), await currentIn('overview')]).toEqual([0, '3']);
      });

      it('is not undone or repeated by a second click on the history page', async () => {
        const env = 'history';
        const seen = await loseRollback(env, true);
        await open(`/${env}/shop/billing?view=history&release=1`);
        const rollBack = async (): Promise<void> => {
          await page.getByRole('button', { name: 'Roll back to this release' }).click();
          await page.getByRole('dialog').locator('.primary').click();
        };
        await rollBack();
        await page.getByRole('alert').getByText('The outcome of your last change is unknown').waitFor();
        await page.locator('main').getByText('Rollback to release 1').first().waitFor();
        expect(seen).toEqual(['2']);
        await rollBack();
        await page.getByText('is 3, not 2; nothing was changed').waitFor();
        expect([seen, await currentIn(env)]).toEqual([['2', '2'], '3']);
      });

      it("leaves no second click on the undone release's page", async () => {
        await loseRollback('released', true);
        await open('/released/shop/billing/released');
        const button = page.getByRole('button', { name: 'Roll back' });
        await button.click();
        await page.getByText('Release 3 is current').waitFor();
        expect(await button.count()).toBe(0);
      });

      it('is completed by a second click if it was not applied', async () => {
        await loseRollback('unapplied', false);
        await open('/unapplied/shop/billing/released');
        const notice = page.getByText('The outcome of your last change is unknown');
        await page.getByRole('button', { name: 'Roll back' }).click();
        await notice.waitFor();
        await page.getByRole('button', { name: 'Roll back' }).click();
        await expect.poll(() => currentIn('unapplied')).toBe('3');
        expect(await notice.count()).toBe(0);
      });
    });
  });
});
