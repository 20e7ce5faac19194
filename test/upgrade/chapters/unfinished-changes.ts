import { type CenterClient, type Rollout } from '@conclave/center-api';
import * as currentSdk from '@conclave/client';
import { expect, it } from 'vitest';
import { servingRequests } from '../../e2e/center/served-requests.js';
import {
  billing,
  connect,
  documents,
  env,
  historyOf,
  instanceOf,
  patience,
  releaseFirst,
  startInstance,
  startStore,
  untilApplied,
} from '../../e2e/cluster/shop-fixture.js';
import { centerOf } from '../../e2e/cluster/upgrade-center.js';
import { type MemberProcess } from '../../members/member-process.js';
import { directions, programsOf, switchWithCenter } from '../story.js';

const staged = { env, app: 'pay', namespace: 'staged' } as const;

/** Starts a rollout to one of two instances, and resolves when its row has their counts. */
async function startRollout(
  member: MemberProcess,
  center: CenterClient,
  isCanaryFailing: () => boolean,
): Promise<Rollout> {
  const { app, namespace } = staged;
  const selection = { env, documents: [{ app, namespace }] };
  await center.createApp({ name: app });
  await center.createNamespace(app, { name: namespace });
  await center.editDraft(staged, { set: { provider: 'old' } });
  await center.release(selection);
  for (const instanceId of ['pay-1', 'pay-2']) {
    let provider: unknown;
    const served = servingRequests(() => (provider === 'new' && isCanaryFailing() ? 500 : 200));
    const { config } = connect(member, currentSdk, instanceOf(instanceId, { app, ...served }));
    config.document$(namespace).subscribe(({ tree }) => (provider = tree['provider']));
  }
  await expect.poll(() => center.progress(staged), patience).toMatchObject({ applied: 2 });
  await center.editDraft(staged, { set: { provider: 'new' } });
  const rollout = await center.rollouts.start({ ...selection, plan: { steps: ['1'], bakeMs: 600_000 } });
  await expect
    .poll(() => center.rollouts.get(rollout), patience)
    .toMatchObject({ state: 'running', requests: { apps: [{ isExercised: true }] } });
  return rollout;
}

async function expectFinishedAfterSwitch(from: string, to: string): Promise<void> {
  const member = await startStore('conclave', from);
  const center = centerOf(member);
  await releaseFirst(center);
  let endHandler!: () => void;
  const delay = new Promise<void>((resolve) => (endHandler = resolve));
  await startInstance(member, { delay, config: servingRequests(() => 200) });
  await untilApplied(center, 1);
  await center.editDraft(billing, { set: { mode: 'bad' } });
  await center.release({ env, documents, policy: { rollBack: true, timeoutMs: 600_000 } });
  let hasSwitched = false;
  const rollout = await startRollout(member, center, () => hasSwitched);
  await expect
    .poll(() => center.verdict(billing, '2'), patience)
    .toMatchObject({ state: 'pending', documents: [{ evidence: [{ cause: 'handler' }] }] });

  await switchWithCenter(to, [member]);
  hasSwitched = true;
  endHandler();
  await untilApplied(center, 3);
  expect(await center.verdict(billing, '2')).toMatchObject({ state: 'failed' });
  // The past shows that this center has read what the other one had stored.
  const comparison = { route: 'POST /pay', past: { affected: 0 } };
  await expect
    .poll(() => center.rollouts.get(rollout), patience)
    .toMatchObject({ state: 'aborted', requests: { findings: [{ comparison }] } });
  expect(await historyOf(center)).toEqual(['1', '2', '3 restores 1']);
}

export function unfinishedChanges(commit: string): void {
  it('finishes a pending verdict and a running rollout after an upgrade, and after a downgrade', async () => {
    // Both mostly wait, so they run at the same time.
    await Promise.all(
      directions.map((direction) => expectFinishedAfterSwitch(...programsOf(commit, direction))),
    );
  });
}
