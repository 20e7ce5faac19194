import { CenterClient, type Failure } from '@conclave/center-api';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { browserPath } from './browser.js';
import { CenterFixture } from './center-fixture.js';
import { usePage } from './use-page.js';

const lost: Failure = { code: 'unknown-outcome', message: 'the response was lost' };

describe.skipIf(browserPath === undefined)('a rollback whose response is lost', () => {
  const page = usePage((complaint) => complaint.includes('502'));
  let fixture: CenterFixture;
  let center: CenterClient;
  beforeAll(async () => {
    fixture = await CenterFixture.start('conclave');
    center = new CenterClient({ url: fixture.url, author: { kind: 'person', name: 'Li' } });
    await center.createApp({ name: 'shop' });
    await center.createNamespace('shop', { name: 'billing' });
    // Without live events, only the console's own reload can show the rollback.
    await page().routeWebSocket(/\/live/, () => undefined);
  });
  afterAll(async () => {
    await page().close();
    await fixture.end();
  });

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
    await page().unrouteAll();
    await page().route('**/rollbacks', async (route) => {
      seen.push((route.request().postDataJSON() as { seenRelease?: string }).seenRelease);
      if (seen.length > 1) return route.continue();
      if (isApplied) await route.fetch();
      return route.fulfill({ status: 502, json: lost });
    });
    return seen;
  }

  it.each([
    ['released', '/shop/billing/released', 'Roll back', 'Release 3'],
    ['overview', '', 'Roll back', 'Rollback to release 1'],
    ['history', '/shop/billing?view=history&release=1', 'Roll back to this release', 'Rollback to release 1'],
  ])('is not undone or repeated by a second click on the %s page', async (env, path, name, reloaded) => {
    const seen = await loseRollback(env, true);
    await page().goto(`${fixture.url}/console/${env}${path}`);
    const button = page().getByRole('button', { name });
    await button.click();
    await page().getByRole('alert').getByText('The outcome of your last change is unknown').waitFor();
    await page().locator('main').getByText(reloaded).first().waitFor();
    expect(seen).toEqual(['2']);
    await button.click();
    await page().getByText('is 3, not 2; nothing was changed').waitFor();
    expect([seen, await currentIn(env)]).toEqual([['2', '2'], '3']);
  });

  it('is completed by a second click if it was not applied', async () => {
    await loseRollback('dev', false);
    await page().goto(`${fixture.url}/console/dev/shop/billing/released`);
    const notice = page().getByText('The outcome of your last change is unknown');
    await page().getByRole('button', { name: 'Roll back' }).click();
    await notice.waitFor();
    await page().getByRole('button', { name: 'Roll back' }).click();
    await expect.poll(() => currentIn('dev')).toBe('3');
    expect(await notice.count()).toBe(0);
  });
});
