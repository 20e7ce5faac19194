import { type Failure } from '@conclave/center-api';
import { beforeAll, expect, it } from 'vitest';
import { intercept } from '../intercept.js';
import { type AnonymousConsole } from './anonymous-console.js';

const lost: Failure = { code: 'unknown-outcome', message: 'the response was lost' };

export function lostRollbackStories({ page, center, open }: AnonymousConsole): void {
  // Without live events, only the console's own reload can show the rollback. They stay off for this page.
  beforeAll(async () => void (await page().routeWebSocket(/\/live/, () => undefined)));

  const billingIn = (env: string) => ({ env, app: 'shop', namespace: 'billing' });
  const currentIn = async (env: string) => (await center().namespace(billingIn(env))).current?.release;

  /** Creates two releases and loses the first rollback's response. Returns the `seenRelease` of all attempts. */
  async function loseRollback(env: string, isApplied: boolean): Promise<readonly unknown[]> {
    await center().createEnv({ name: env });
    for (const max of [1, 2]) {
      await center().editDraft(billingIn(env), { set: { max } });
      await center().release({ env, documents: [{ app: 'shop', namespace: 'billing' }] });
    }
    const seen: unknown[] = [];
    await intercept(page(), '*/rollbacks', async ({ url, headers, postData: body = '' }) => {
      seen.push((JSON.parse(body) as { seenRelease?: string }).seenRelease);
      if (seen.length > 1) return { forwardTo: url };
      if (isApplied) await fetch(url, { method: 'POST', headers, body });
      return { status: 502, json: lost };
    });
    return seen;
  }

  it.each([
    ['released', '/shop/billing/released', 'Roll back', 'Release 3'],
    ['overview', '', 'Roll back', 'Rollback to release 1'],
    ['history', '/shop/billing?view=history&release=1', 'Roll back to this release', 'Rollback to release 1'],
  ])('is not undone or repeated by a second click on the %s page', async (env, path, name, reloaded) => {
    const seen = await loseRollback(env, true);
    await open(`/${env}${path}`);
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
    await loseRollback('unapplied', false);
    await open('/unapplied/shop/billing/released');
    const notice = page().getByText('The outcome of your last change is unknown');
    await page().getByRole('button', { name: 'Roll back' }).click();
    await notice.waitFor();
    await page().getByRole('button', { name: 'Roll back' }).click();
    await expect.poll(() => currentIn('unapplied')).toBe('3');
    expect(await notice.count()).toBe(0);
  });
}
