// The rows that instances and their work leave, from 0.5.0 on. Each kind has its own app.
import { type CenterClient, type Instance, type Rollout } from '@conclave/center-api';
import { type MemberProcess } from '../../members/member-process.js';
import { until } from '../../production/until.js';
import { mainOf, ReleasedFleet, selectionOf } from './released-fleet.js';

type RolloutName = Pick<Rollout, 'env' | 'id'>;

type FleetViews = Readonly<Record<string, unknown>> & { readonly missing: readonly Instance[] };

export interface FleetRecord {
  readonly rollout: RolloutName;
  readonly views: FleetViews;
  /** A revision at which the bake and the follow-up are open. */
  readonly revision: string;
  /** From 0.6.0 on. */
  readonly pausedRollout: RolloutName;
}

export const apps = {
  crashedCheck: 'crashed-check',
  failedStarts: 'failed-starts',
  laterFailure: 'later-failure',
  recovered: 'recovered',
  aborted: 'aborted',
  baking: 'baking',
  followedUp: 'followed-up',
} as const;

/** From 0.6.0 on. */
export const laterApps = {
  rejecting: 'rejecting',
  awaitsRestart: 'awaits-restart',
  failedRestart: 'failed-restart',
  discarded: 'discarded',
  calling: 'calling',
} as const;

/** The archive must be copied within 30 s, because the last follow-up then ends. */
export async function recordFleet(member: MemberProcess, center: CenterClient): Promise<FleetRecord> {
  const fleet = new ReleasedFleet(center, member, 'prod');
  // A deadline can return a rollout's draft, and the drafts of `prod` must be the same at any date.
  const pausedFleet = new ReleasedFleet(center, member, 'paused');
  const close = (): Promise<unknown> => Promise.all([fleet.close(), pausedFleet.close()]);
  try {
    const { calling, ...others } = laterApps;
    for (const app of Object.values({ ...apps, ...others })) await fleet.createApp(app);
    await recordCheckNote(fleet, apps.crashedCheck);
    await recordFailedStarts(fleet, apps.failedStarts);
    await recordLaterFailure(fleet, apps.laterFailure);
    await recordRecovery(fleet, apps.recovered);
    await recordRejectedWork(fleet, laterApps.rejecting);
    await recordRestartWatch(fleet, laterApps.awaitsRestart);
    await recordFailedRestart(fleet, laterApps.failedRestart);
    await recordDiscardedRollout(fleet, laterApps.discarded);
    const rollout = await recordAbortedRollout(fleet, apps.aborted);
    const pausedRollout = await recordPausedRollout(pausedFleet, calling);
    await recordBake(fleet, apps.baking);
    await recordFollowUp(fleet, apps.followedUp);
    await close();
    const revision = (await center.namespace(mainOf(apps.followedUp))).current!.revision;
    return { rollout, pausedRollout, revision, views: await readFleet(center, rollout) };
  } finally {
    await close();
  }
}

/** The responses that stay the same for an hour while no instance runs. */
export async function readFleet(center: CenterClient, rollout: RolloutName): Promise<FleetViews> {
  return {
    laterFailure: await center.verdict(mainOf(apps.laterFailure), '2'),
    recovered: await center.verdict(mainOf(apps.recovered), '2'),
    rollout: await center.rollouts.get(rollout),
    missing: await center.instances(rollout.env, apps.failedStarts, { missing: true }),
    declared: await center.declaredKeys(mainOf(apps.failedStarts)),
  };
}

async function recordCheckNote(fleet: ReleasedFleet, app: string): Promise<void> {
  const client = await fleet.start(app, 'crashed');
  client.config.addValidator((views) =>
    views.get('main')?.tree['mode'] === 'crash' ? client.close({ crashed: true }).then(() => []) : [],
  );
  await fleet.release(app, 'crash', { dryRun: true, preflight: { block: true } });
}

async function recordFailedStarts(fleet: ReleasedFleet, app: string): Promise<void> {
  for (const instanceId of ['first', 'second']) await fleet.crash(app, instanceId);
  await until('the failed starts', async () => (await fleet.center.progress(mainOf(app))).failedStarts === 2);
}

/** Also leaves an `observed-failure` row. */
async function recordLaterFailure(fleet: ReleasedFleet, app: string): Promise<void> {
  let isFailing = false;
  await fleet.start(app, 'pod', { isFailing: () => isFailing });
  await fleet.release(app, 'late', { policy: { rollBack: true, bakeMs: 3_000 } });
  await fleet.untilVerdict(app, ({ state }) => state !== 'pending');
  isFailing = true;
  await fleet.untilVerdict(app, ({ laterFailure }) => laterFailure !== undefined);
}

async function recordRecovery(fleet: ReleasedFleet, app: string): Promise<void> {
  await fleet.start(app, 'pod');
  await fleet.release(app, 'bad', { policy: { rollBack: true } });
  await fleet.untilVerdict(app, ({ recovery }) => recovery === 'ended');
}

/** Also leaves a draft with aborted changes. */
async function recordAbortedRollout(fleet: ReleasedFleet, app: string): Promise<RolloutName> {
  const { center } = fleet;
  for (const instanceId of ['pod-1', 'pod-2']) await fleet.start(app, instanceId);
  await center.editDraft(mainOf(app), { set: { mode: 'bad' } });
  const { env, id } = await center.rollouts.start({
    ...selectionOf(app),
    plan: { steps: ['1'], bakeMs: 600_000 },
  });
  await until(
    'the returned draft',
    async () => (await center.namespace(mainOf(app))).draft?.aborted !== undefined,
  );
  return { env, id };
}

/** Only the rollout's row still has its changes. */
async function recordDiscardedRollout(fleet: ReleasedFleet, app: string): Promise<void> {
  await recordAbortedRollout(fleet, app);
  const { draft } = await fleet.center.namespace(mainOf(app));
  await fleet.center.discardDraft(mainOf(app), draft!.revision);
}

async function recordPausedRollout(fleet: ReleasedFleet, app: string): Promise<RolloutName> {
  const { center, env } = fleet;
  await center.createEnv({ name: env, isProduction: true });
  await fleet.createApp(app);
  for (const instanceId of ['pod-1', 'pod-2'])
    await fleet.start(app, instanceId, {
      countOtherWork: (counter, mode) => counter.called('PAYMENT_URL', mode === 'unreachable', 0),
    });
  await center.editDraft(mainOf(app, env), { set: { mode: 'unreachable' } });
  const { id } = await center.rollouts.start({
    ...selectionOf(app, env),
    plan: { steps: ['1'], bakeMs: 600_000, deadlineMs: 3_600_000 },
  });
  await until('the pause', async () => (await center.rollouts.get({ env, id })).state === 'paused');
  return { env, id };
}

async function recordRejectedWork(fleet: ReleasedFleet, app: string): Promise<void> {
  await fleet.start(app, 'pod', {
    countOtherWork: (counter, mode) =>
      mode === 'strict'
        ? counter.rejected('message', 'orders', 0)
        : counter.finished('message', 'orders', false, 0),
  });
  await fleet.release(app, 'strict', { policy: { rollBack: true, bakeMs: 5_000 } });
  await fleet.untilVerdict(app, ({ state }) => state !== 'pending');
}

/** No process has run the restart-only value, so the verdict keeps an open row of version 3. */
async function recordRestartWatch(fleet: ReleasedFleet, app: string): Promise<void> {
  const { center } = fleet;
  (await fleet.start(app, 'predecessor')).config.current$('main').subscribe();
  await center.editDraft(mainOf(app), { set: { port: 2 } });
  await center.release({ ...selectionOf(app), policy: { rollBack: true, bakeMs: 3_000 } });
  await fleet.untilVerdict(app, ({ state }) => state !== 'pending');
}

async function recordFailedRestart(fleet: ReleasedFleet, app: string): Promise<void> {
  await recordRestartWatch(fleet, app);
  (await fleet.start(app, 'successor', { isFailing: () => true })).config.current$('main').subscribe();
  await fleet.untilVerdict(app, ({ laterFailure }) => laterFailure !== undefined);
}

/** The open row has the counts and a crash from before the release. */
async function recordBake(fleet: ReleasedFleet, app: string): Promise<void> {
  await fleet.start(app, 'pod');
  await fleet.crash(app, 'crashed');
  await fleet.release(app, 'slow', {
    policy: { rollBack: false, bakeMs: 3_600_000 },
    expectErrors: 'a migration',
  });
  await fleet.untilVerdict(app, ({ bake, work }) => bake !== undefined && work !== undefined);
}

/** The failures outlast the rollback, so the verdict keeps an open row of version 2. */
async function recordFollowUp(fleet: ReleasedFleet, app: string): Promise<void> {
  let isFailing = false;
  await fleet.start(app, 'pod', { isFailing: (mode) => (isFailing ||= mode === 'bad') });
  await fleet.release(app, 'bad', { policy: { rollBack: true } });
  await fleet.untilVerdict(app, ({ recovery }) => recovery === 'pending');
}
