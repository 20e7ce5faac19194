import { CenterClient, type FrozenDraft } from '@conclave/center-api';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { browserPath, obstacles } from './browser.js';
import { CenterFixture } from './center-fixture.js';
import { abortedRollout, blockedDraft, serveRollout } from './sheets/rollout-answers.js';
import { usePage } from './use-page.js';

describe.skipIf(browserPath === undefined)('an aborted rollout with frozen content', () => {
  const page = usePage();
  let fixture: CenterFixture;
  let frozen: FrozenDraft | undefined;
  beforeAll(async () => {
    fixture = await CenterFixture.start('conclave');
    const center = new CenterClient({ url: fixture.url, author: { kind: 'person', name: 'Ann' } });
    await center.createEnv({ name: 'prod' });
    await center.createApp({ name: 'shop' });
    await center.createNamespace('shop', { name: 'billing' });
    await serveRollout(page(), () => abortedRollout(frozen));
  });
  afterAll(async () => {
    await page().close();
    await fixture.end();
  });

  it.each([
    ['/prod', 'Not back in the draft'],
    ['/prod/shop/billing', 'its content is not back in the draft yet'],
  ])('is pointed out on %s', async (path, text) => {
    frozen = blockedDraft;
    await page().goto(`${fixture.url}/console${path}`);
    await expect.poll(() => page().locator('main').innerText()).toContain(text);
  });

  it('shows the content and the problem until the content is back', async () => {
    frozen = blockedDraft;
    await page().goto(`${fixture.url}/console/prod/-/rollouts/example`);
    const panel = page().getByRole('region', { name: 'Rollout content of shop / billing' });
    const restored = page().getByText('The changes are in the draft again');
    expect(await panel.locator('pre').textContent()).toBe(blockedDraft.content);
    expect(await panel.innerText()).toContain(blockedDraft.problem);
    expect([await restored.count(), await obstacles(page())]).toEqual([0, []]);
    frozen = { format: blockedDraft.format, content: blockedDraft.content };
    await panel.getByText('returns to the draft in a moment').waitFor();
    frozen = undefined;
    await restored.waitFor();
    expect(await panel.count()).toBe(0);
  });
});
