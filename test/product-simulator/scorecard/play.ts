import { type CreateRelease } from '@conclave/center-api';
import { RolloutService } from '../../../apps/center/src/release/rollout/rollout.service.js';
import { VerdictService } from '../../../apps/center/src/release/verdict/verdict.service.js';
import { person } from '../../../apps/center/src/testing/test-center.js';
import { type Scenario } from './scenario.js';
import { Site, subject } from './site.js';
import { Supervisor } from './supervisor.js';
import { Workload } from './workload.js';

const user = person('Ann');
const { env, app, namespace } = subject;
const documents = [{ app, namespace }];
/** The age of the fleet at the first release of a scenario. */
const warmUpMs = 120_000;
const pollMs = 5_000;
const limitMs = 20 * 60_000;
const rolloutPlan = { steps: ['1', '100%'], bakeMs: 60_000 };

export interface Result {
  /** `stopped`: rolled back, aborted or paused. `open`: nothing was decided in 20 minutes. */
  readonly outcome: 'stopped' | 'kept' | 'open';
  /** True when the command of a direct release exits with 4, whether or not the release is rolled back. */
  readonly exitsWithFailure?: boolean;
  /** The verdict or the rollout's state, with its reason. */
  readonly detail: string;
  readonly afterMs: number;
}

type Decided = Omit<Result, 'afterMs'>;

export interface PlayOptions {
  /** Receives each line of the trace. */
  readonly print?: ((line: string) => void) | undefined;
  /** Changes the center before the scenario begins. */
  readonly plant?: (site: Site) => void;
}

/** Plays a scenario against a real center and real SDK clients, and returns what the center did with its change. */
export async function play(scenario: Scenario, { print, plant }: PlayOptions = {}): Promise<Result> {
  const site = await Site.open(scenario.seed, print);
  try {
    plant?.(site);
    await prepare(site, scenario);
    const changedAt = site.time.now;
    const read = await (scenario.method === 'direct' ? releaseDirectly : rollOut)(site);
    let decided: Decided | undefined;
    while (decided === undefined && site.time.now - changedAt < limitMs) {
      await site.time.advance(pollMs);
      decided = await site.complete(read());
    }
    if (site.defects.length > 0) throw site.defects[0];
    const open = { outcome: 'open', detail: 'undecided' } as const;
    return { ...(decided ?? open), afterMs: site.time.now - changedAt };
  } finally {
    await site.close();
  }
}

/** Runs the fleet until the moment of the change, and schedules what happens around it. */
async function prepare(site: Site, scenario: Scenario): Promise<void> {
  const { fleet, broken, undoneForMs, effect, outage } = scenario;
  const { center, time } = site;
  await site.complete(center.catalogue.createEnv(user, { name: env, isProduction: true }));
  await site.complete(center.catalogue.createApp(user, { name: app }));
  await site.complete(center.catalogue.createNamespace(user, app, { name: namespace, format: 'json' }));
  await release(site, 'first');
  const supervisor = new Supervisor(site, fleet, { broken: broken?.effect, changed: effect });
  const workload = new Workload(site, fleet, supervisor);
  const untilChangeMs = warmUpMs + (broken?.forMs ?? 0) + (undoneForMs ?? 0);
  const incidents: Record<Scenario['incident'], () => void> = {
    none: () => undefined,
    deployment: () => supervisor.deploy(),
    scaling: () => supervisor.scale(),
    kill: () => supervisor.kill(),
    backoff: () => supervisor.backOff(),
    'sick-instance': () => supervisor.sicken(),
    scanner: () => workload.startScanner(),
  };
  time.after(untilChangeMs + scenario.incidentAtMs, incidents[scenario.incident]);
  if (outage !== undefined) {
    time.after(untilChangeMs + outage.atMs, () => (workload.hasOutage = true));
    time.after(untilChangeMs + outage.atMs + outage.forMs, () => (workload.hasOutage = false));
  }
  await time.advance(warmUpMs);
  if (broken === undefined) return;
  // The scenario needs this harm to last.
  await release(site, 'broken', { skipRollback: 'a planned failure' });
  await time.advance(broken.forMs);
  if (undoneForMs === undefined) return;
  await release(site, 'first');
  await time.advance(undoneForMs);
}

async function release(site: Site, mode: string, fields: Partial<CreateRelease> = {}): Promise<string> {
  await edit(site, mode);
  const outcome = await site.complete(site.center.releases.release(user, { env, documents, ...fields }));
  return outcome.documents[0].release;
}

async function edit(site: Site, mode: string): Promise<void> {
  site.note(`> ${mode}`);
  await site.complete(site.center.drafts.edit(user, subject, { set: { mode } }));
}

type Read = () => Promise<Decided | undefined>;

async function releaseDirectly(site: Site): Promise<Read> {
  const { app: center } = site.center;
  const number = await release(site, 'changed');
  return async () => {
    const verdict = (await center.get(VerdictService).read(user, subject, BigInt(number))).verdict!;
    const { state, rollback, notRolledBack = '' } = verdict;
    if (state === 'pending') return undefined;
    site.note(JSON.stringify([verdict.documents, verdict.work?.findings]));
    const outcome = rollback === undefined ? 'kept' : 'stopped';
    const exitsWithFailure = state !== 'working' && state !== 'untested';
    return { outcome, exitsWithFailure, detail: `${state} ${notRolledBack}`.trim() };
  };
}

async function rollOut(site: Site): Promise<Read> {
  const rollouts = site.center.app.get(RolloutService);
  await edit(site, 'changed');
  const started = await site.complete(rollouts.start(user, { env, documents, plan: rolloutPlan }));
  return async () => {
    const { state, reason } = await rollouts.get(user, started);
    if (state === 'running') return undefined;
    site.note(JSON.stringify(reason ?? state));
    const outcome = state === 'promoted' ? 'kept' : 'stopped';
    return { outcome, detail: `${state} ${reason?.code ?? ''}`.trim() };
  };
}
