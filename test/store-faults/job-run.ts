import { type JobName, type JobStatus } from '@conclave/center-api';
import { NEVER } from 'rxjs';
import { vi } from 'vitest';
import { Jobs } from '../../apps/center/src/platform/jobs/jobs.js';
import { type Member } from '../../apps/center/src/platform/runtime/runtime.js';
import { openRequest } from '../../apps/center/src/platform/store/request-receipts.js';
import { difference, type Effect, effectOf } from './effect.js';
import { isPermanent, jobFaults } from './faults.js';
import { FaultyWorld } from './faulty-world.js';
import { type Injection, Injector, type Recording } from './injector.js';
import { type JobScenario } from './job-scenarios.js';
import { injectionsOf, type Report, seeded, titleOf } from './matrix.js';

/** A fault lasts this long after the work was due, so the job has retried. */
const retrySeconds = 4;
/** The longest pause of a failing job, and the TTL of an election's lease. */
const recoverySeconds = 30 + 10;

export interface JobSubject {
  readonly member: Member;
  readonly name: JobName;
  readonly scenario: JobScenario;
  /** Changes the center before the first step. */
  readonly plant?: (stage: FaultyWorld) => void;
}

type Disturbance = Partial<{ injection: Injection; denied: 'reads' | 'watches' }>;

interface JobResult extends Recording {
  readonly deniedReads: number;
  /** The job's state and the center's log at the end of the fault. */
  readonly state: JobStatus['state'] | undefined;
  readonly logged: readonly string[];
  /** The rest is from after the recovery. */
  readonly failing: readonly JobName[];
  readonly effect: Effect;
  readonly observed: Effect;
}

/** Injects every fault into a job's work, at all positions or at a seeded one. */
export async function checkJob(subject: JobSubject, allPositions: boolean): Promise<Report> {
  const { scenario } = subject;
  const control = await runJob(subject, {});
  checkControl(scenario, control);
  const injections = jobFaults.flatMap((fault) => {
    const all = injectionsOf(fault, control.writes);
    return allPositions ? all : seeded(`${scenario.title} ${fault.name}`, all);
  });
  const disturbances: (readonly [string, Disturbance])[] = [
    ...injections.map((injection) => [titleOf(injection, control.writes), { injection }] as const),
    ...(scenario.denied ?? []).map((denied) => [`denied ${denied}`, { denied }] as const),
  ];
  const violations: string[] = [];
  for (const [title, disturbance] of disturbances) {
    const result = await runJob(subject, disturbance);
    const broken = [...duringFault(subject.name, disturbance, result), ...afterFault(result, control)];
    violations.push(...broken.map((rule) => `${title}: ${rule}`));
  }
  return { injections: disturbances.length, violations };
}

function checkControl({ denied, observe }: JobScenario, control: JobResult): void {
  const { state, logged, failing, writes, observed } = control;
  if (state === undefined || logged.length + failing.length > 0)
    throw new Error(`the control failed: ${JSON.stringify({ state, logged, failing })}`);
  if (writes.some(({ kind }) => kind === 'transaction') === (denied !== undefined))
    throw new Error('a scenario must either make its job write, or name the calls to deny');
  if (observe !== undefined && observed.length === 0) throw new Error('the control has no result to observe');
}

function duringFault(name: JobName, { injection }: Disturbance, result: JobResult): string[] {
  const { failed, deniedReads, state, logged } = result;
  if (failed.length + deniedReads === 0) return ['the fault did not fire'];
  if (injection !== undefined && !isPermanent(injection.fault))
    return logged.map((line) => `it logged: ${line}`);
  // A lease that cannot be revoked expires, so no work is left.
  if (injection !== undefined && failed.every(({ kind }) => kind === 'lease revocation')) return [];
  const hasLogged = logged.some((line) => line.startsWith(`the background job ${name} failed`));
  return [
    ...(state === 'failing' ? [] : [`its state is ${state} while the fault lasts`]),
    ...(hasLogged ? [] : ['it logged nothing']),
  ];
}

function afterFault({ failing, effect, observed }: JobResult, control: JobResult): string[] {
  const differences = difference([...effect, ...observed], [...control.effect, ...control.observed]);
  return [
    ...failing.map((name) => `${name} is still failing after the fault`),
    ...(differences === '' ? [] : [`its result differs from the control:${differences}`]),
  ];
}

/** Each run has its own center, because a job keeps state in memory that a restore would not reset. */
async function runJob(subject: JobSubject, disturbance: Disturbance): Promise<JobResult> {
  const injector = new Injector(() => openRequest() === undefined);
  const stage = await openStage(subject, injector);
  const users = await stage.users.read();
  try {
    subject.plant?.(stage);
    return await runScenario(stage, injector, subject, disturbance);
  } finally {
    await stage.world.close();
    await stage.users.restore(users);
  }
}

async function openStage({ member, scenario }: JobSubject, injector: Injector): Promise<FaultyWorld> {
  const add = Reflect.get(Jobs.prototype, 'add');
  using _ = vi.spyOn(Jobs.prototype, 'add').mockImplementation(function (this: Jobs, job) {
    return add.call(this, job.name === scenario.idleJob ? { ...job, electedWhile$: NEVER } : job);
  });
  return await FaultyWorld.open(member, injector, scenario.hasIndex, scenario.hasAuthStatus);
}

async function runScenario(
  stage: FaultyWorld,
  injector: Injector,
  subject: JobSubject,
  { injection, denied }: Disturbance,
): Promise<JobResult> {
  const { scenario } = subject;
  const { world, connection } = stage;
  const jobs = world.center.app.get(Jobs);
  for (const step of scenario.before) await stage.perform(step);
  const before = await stage.state();
  injector.start(injection);
  connection.deny(denied);
  for (const step of scenario.trigger) await stage.perform(step);
  await stage.advance((scenario.seconds + retrySeconds) * 1_000);
  const stateNow = (): JobResult['state'] => jobs.statuses().find(({ name }) => name === subject.name)?.state;
  // A job reports this state during a campaign, also one that is about to fail.
  if (stateNow() === 'standby') await stage.advance(1_000);
  const during = { ...injector.stop(), state: stateNow(), logged: world.defects.map(String) };
  connection.deny(undefined);
  await stage.advance((scenario.seconds + recoverySeconds) * 1_000);
  const failing = jobs.statuses().flatMap((each) => (each.state === 'failing' ? [each.name] : []));
  const effect = effectOf(before, await stage.state());
  const observed = (await scenario.observe?.(stage)) ?? [];
  return { ...during, deniedReads: connection.deniedReads, failing, effect, observed };
}
