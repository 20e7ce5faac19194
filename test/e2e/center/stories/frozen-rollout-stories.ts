import { type FrozenDraft } from '@conclave/center-api';
import { beforeEach, expect, it } from 'vitest';
import { obstacles } from '../browser.js';
import { intercept } from '../intercept.js';
import { abortedRollout, blockedDraft, statusWith } from '../sheets/rollout-answers.js';
import { type AnonymousConsole } from './anonymous-console.js';

export function frozenRolloutStories({ page, open }: AnonymousConsole): void {
  let frozen: FrozenDraft | undefined;
  beforeEach(async () => {
    frozen = blockedDraft;
    await intercept(page(), '*/api/v1/*rollouts*', ({ url }) => ({
      json: url.endsWith('/example') ? abortedRollout(frozen) : [abortedRollout(frozen)],
    }));
    await intercept(page(), '*/api/v1/status', () => ({ json: statusWith(abortedRollout(frozen)) }));
  });

  it.each([
    ['/prod', 'Not back in the draft'],
    ['/prod/shop/billing', 'its content is not back in the draft yet'],
  ])('is pointed out on %s', async (path, text) => {
    await open(path);
    await expect.poll(() => page().locator('main').innerText()).toContain(text);
  });

  it('shows the content and the problem until the content is back', async () => {
    await open('/prod/-/rollouts/example');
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
}
