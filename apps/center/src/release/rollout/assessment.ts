import { type RolloutReasonCode } from '@conclave/center-api';
import { isFailing } from '@conclave/config-model';
import { nameOf, processOf } from '../../fleet/processes/identity.js';
import { timeouts } from '../../fleet/processes/timeouts.js';
import { type StoredFinding } from '../../fleet/verdict/stored-requests.js';
import { type Outstanding } from '../evidence/request-watch.js';
import { membersOf, outsideOf, stateOf } from './cohort.js';
import { type Reader } from './readers.js';
import { type Canary, type StoredReason } from './rollout-row.js';
import { type Tasks } from './tasks.js';

/** How long a rollout is held before it assesses its cohort again. */
export const holdMs = 30_000;
const detailMax = 500;

/** What a driver has seen since its last decision. */
export interface Observation {
  readonly elapsedMs: number;
  /** False when the reports may be out of date, because the store or the driver was not responding. */
  readonly isLive: boolean;
  readonly readers: readonly Reader[];
  /** True for a process that has reported a clean stop, or runs without the namespaces. Its report may be gone already. */
  readonly hasStopped: (process: string) => boolean;
  /** True for a process that has reported its crash, also after a stop. */
  readonly hasCrashed: (process: string) => boolean;
  /** The processes of the rollout's apps that have crashed lately. Their supervisors may restart them. */
  readonly recentCrashes: () => readonly Reader[];
  readonly tasks: Tasks;
  /** The time, and the start of the current step, in milliseconds since the Unix epoch. */
  readonly now: number;
  readonly stepBeganAt: number;
  /** Identifies the other releases that the cohort runs. */
  readonly surroundings: string;
  /** True once every canary has shown a sign of life after the end of the bake. */
  readonly isConfirmed: boolean;
  /** The findings about requests that stop the rollout. */
  readonly findings: readonly StoredFinding[];
  /** Set while the end of the bake would have to wait for request counts. */
  readonly outstanding: Outstanding | undefined;
}

/** What a driver remembers of the fleet between decisions. */
export interface FleetMemory {
  /** By canary name. */
  readonly absentMs: ReadonlyMap<string, number>;
  /** The processes outside the cohort whose loss would prove a crash. */
  readonly outsiders: ReadonlySet<string>;
  /**
   * The processes that have been failing since the driver's first observation, when no canary was. They say nothing
   * about a later failure. Undefined before that observation.
   */
  readonly alreadyFailing?: ReadonlySet<string>;
  /** The time since each recent crash outside the cohort. */
  readonly crashAgesMs: readonly number[];
}

export interface AssessedCanary {
  readonly canary: Canary;
  /** `left`: it stopped cleanly or runs a trial. `missing`: it has been absent for less than 30 s. */
  readonly state:
    | 'healthy'
    | 'pending'
    | 'rejected'
    | 'unhealthy'
    | 'left'
    | 'missing'
    | 'absent'
    | 'restarted';
  readonly failure?: Reader['failure'];
  readonly detail?: string | undefined;
  readonly sources?: readonly string[] | undefined;
}

export interface Assessment {
  readonly canaries: readonly AssessedCanary[];
  /** The fractions of the instances outside the cohort that fail their health check, or have just crashed. */
  readonly outside: { readonly failing: number; readonly crashed: number };
  readonly fleet: FleetMemory;
}

/** Classifies each canary, and measures the same failures outside the cohort. */
export function assess(cohort: readonly Canary[], before: FleetMemory, observation: Observation): Assessment {
  const { readers, hasStopped, elapsedMs } = observation;
  const byName = new Map(readers.map((reader) => [nameOf(reader), reader]));
  const absentMs = new Map<string, number>();
  const canaries = cohort.map((canary): AssessedCanary => {
    const name = nameOf(canary);
    const reader = byName.get(name);
    const state = stateOf(canary, reader);
    if (state === 'rejected') return { canary, state, detail: reader?.error, sources: reader?.errorSources };
    if (state === 'stopping' || hasStopped(processOf(canary))) return { canary, state: 'left' };
    if (state !== 'absent')
      return {
        canary,
        state: reader?.content === 'blocked' ? 'left' : state,
        failure: reader?.failure,
        detail: reader?.health?.reason,
      };
    // An earlier start time comes from a view that lags behind the center that selected the canary.
    if ((reader?.startedAt ?? 0) > (canary.startedAt ?? 0)) return { canary, state: 'restarted' };
    const ms = (before.absentMs.get(name) ?? -elapsedMs) + elapsedMs;
    absentMs.set(name, ms);
    return { canary, state: ms >= timeouts.canaryAbsenceMs ? 'absent' : 'missing' };
  });
  const { outside, ...memory } = assessOutside(cohort, before, observation);
  return { canaries, outside, fleet: { absentMs, ...memory } };
}

function assessOutside(
  cohort: readonly Canary[],
  before: FleetMemory,
  { readers, hasStopped, elapsedMs }: Observation,
): Pick<Assessment, 'outside'> & Omit<FleetMemory, 'absentMs'> {
  const running = new Set(readers.map(processOf));
  const others = outsideOf(cohort, readers).filter(({ isOwnApp }) => isOwnApp);
  const failing = others.filter(({ health }) => isFailing(health)).map(processOf);
  const isCohortFailing = membersOf(cohort, readers).some(({ health }) => isFailing(health));
  const known = before.alreadyFailing ?? new Set(isCohortFailing ? [] : failing);
  const alreadyFailing = new Set(failing.filter((process) => known.has(process)));
  const crashes = [...before.outsiders].filter((process) => !running.has(process) && !hasStopped(process));
  const crashAgesMs = [...before.crashAgesMs.map((ms) => ms + elapsedMs), ...crashes.map(() => 0)].filter(
    (ms) => ms < 2 * holdMs,
  );
  return {
    outside: {
      failing: (failing.length - alreadyFailing.size) / Math.max(1, others.length - alreadyFailing.size),
      crashed: crashAgesMs.length / Math.max(1, others.length, crashAgesMs.length),
    },
    outsiders: new Set(others.map(processOf)),
    alreadyFailing,
    crashAgesMs,
  };
}

/** True when it has crashed or was killed, as far as a driver can know. */
export function isLost({ state }: AssessedCanary): boolean {
  return state === 'restarted' || state === 'absent';
}

export function isGone(assessed: AssessedCanary): boolean {
  return assessed.state === 'left' || isLost(assessed);
}

interface Failure {
  readonly reason: StoredReason;
  /** True when it is at least half as frequent outside the cohort as in it. */
  readonly isFleetWide: boolean;
}

/** The first failure of each kind in the cohort. */
export function failuresOf({ canaries, outside }: Omit<Assessment, 'fleet'>): readonly Failure[] {
  const unhealthy = canaries.filter(({ state }) => state === 'unhealthy');
  const kinds = [
    // Only a canary has handled the change. A job also fails when something that the whole fleet uses is down.
    { found: unhealthy.filter(({ failure }) => failure === 'handler' || failure === 'resource'), others: 0 },
    { found: unhealthy, others: outside.failing },
    { found: canaries.filter((each) => isLost(each) && each.canary.isTrusted), others: outside.crashed },
  ];
  return kinds.flatMap(({ found, others }) => {
    const [first] = found;
    if (first === undefined) return [];
    const { state, failure } = first;
    const code =
      state === 'restarted' || state === 'absent' ? state : failure ? 'handler-failed' : 'unhealthy';
    return { reason: reasonOf(code, first), isFleetWide: others >= found.length / canaries.length / 2 };
  });
}

export function reasonOf(code: RolloutReasonCode, { canary, detail, sources }: AssessedCanary): StoredReason {
  const { app, instance } = canary;
  const message = detail === undefined ? {} : { detail: detail.slice(0, detailMax), sources };
  return { code, app, instance, ...message };
}
