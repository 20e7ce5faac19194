import { type FrozenDraft, type Rollout } from '@conclave/center-api';
import { type Page } from 'playwright-core';

export const blockedDraft = {
  format: 'yaml',
  content: 'retry:\n  max: 8\n  backoff: 500ms\nlimits:\n  perMinute: 600\n',
  problem: 'the newer draft has a syntax error in line 3; correct or discard that draft',
} as const satisfies FrozenDraft;

export function abortedRollout(frozen: FrozenDraft | undefined): Rollout {
  const document = { app: 'shop', namespace: 'billing', release: '2', paths: ['retry.max', 'retry.backoff'] };
  return {
    id: 'example',
    env: 'prod',
    documents: [frozen === undefined ? document : { ...document, frozen }],
    plan: { steps: ['1', '50%'], bakeMs: 60_000, deadlineMs: 300_000, labels: {}, manual: false },
    comment: '',
    by: { kind: 'person', name: 'Li', verified: false },
    startedAt: Date.now() - 600_000,
    endedAt: Date.now() - 300_000,
    state: 'aborted',
    reason: { code: 'user', by: 'Li' },
    step: 0,
    bakedMs: 20_000,
    selected: 0,
    healthy: 0,
    canaries: [],
  };
}

export function statusWith(rollout: Rollout): object {
  const issues = [{ kind: 'rollout', app: 'shop', severity: 'error', rollout }];
  return { envs: [{ env: 'prod', issues }], recordsLogins: true };
}

/** The store has no such rollout, so there is no response to change. */
export async function serveRollout(page: Page, rollout: () => Rollout): Promise<void> {
  await page.route(/\/api\/v1\/.*rollouts/, (route) =>
    route.fulfill({ json: route.request().url().endsWith('/example') ? rollout() : [rollout()] }),
  );
  await page.route('**/api/v1/status', (route) => route.fulfill({ json: statusWith(rollout()) }));
}
