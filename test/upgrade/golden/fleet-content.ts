// The rows that instances and their work leave, from 0.5.0 on. Each kind has its own app.
import { type CenterClient, type Rollout } from '@conclave/center-api';
import { until } from '../../production/until.js';
import { mainOf, type ReleasedFleet, selectionOf } from './released-fleet.js';

export interface FleetRecord {
  readonly rollout: Pick<Rollout, 'env' | 'id'>;
  readonly views: object;
  /** A revision at which the bake and the follow-up are open. */
  readonly revision: string;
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

/** The archive must be copied within 30 s, because the last follow-up then ends. */
export async function recordFleet(fleet: ReleasedFleet): Promise<FleetRecord> {
  try {
    for (const app of Object.values(apps)) await fleet.createApp(app);
    await recordCheckNote(fleet, apps.crashedCheck);
    await recordFailedStarts(fleet, apps.failedStarts);
    await recordLaterFailure(fleet, apps.laterFailure);
    await recordRecovery(fleet, apps.recovered);
    const rollout = await recordAbortedRollout(fleet, apps.aborted);
    await recordBake(fleet, apps.baking);
    await recordFollowUp(fleet, apps.followedUp);
    await fleet.close();
    const revision = (await fleet.center.namespace(mainOf(apps.followedUp))).current!.revision;
    return { rollout, revision, views: await readFleet(fleet.center, rollout) };
  } finally {
    await fleet.close();
  }
}

/** The responses that stay the same for an hour while no instance runs. */
export async function readFleet(center: CenterClient, rollout: FleetRecord['rollout']): Promise<object> {
  return {
    laterFailure: await center.verdict(mainOf(apps.laterFailure), '2'),
    recovered: await center.verdict(mainOf(apps.recovered), '2'),
    rollout: await center.rollouts.get(rollout),
    missing: await center.instances(rollout.env, apps.failedStarts, { missing: true }),
    declared: await center.declaredKeys(mainOf(apps.failedStarts)),
  };
}

async function recordCheckNote(fleet: ReleasedFleet, app: string): Promise<void> {
  const { config } = await fleet.start(app, 'crashed');
  config.addValidator((views) =>
    views.get('main')?.tree['mode'] === 'crash' ? config.close({ crashed: true }).then(() => []) : [],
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
  await fleet.start(app, 'pod', () => isFailing);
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
async function recordAbortedRollout(fleet: ReleasedFleet, app: string): Promise<FleetRecord['rollout']> {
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
  await fleet.start(app, 'pod', (mode) => (isFailing ||= mode === 'bad'));
  await fleet.release(app, 'bad', { policy: { rollBack: true } });
  await fleet.untilVerdict(app, ({ recovery }) => recovery === 'pending');
}
