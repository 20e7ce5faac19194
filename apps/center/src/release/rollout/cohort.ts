import { type RolloutCanary, stepSize } from '@conclave/center-api';
import { isFailing } from '@conclave/config-model';
import { buildOf, type Identity, nameOf } from '../../fleet/processes/identity.js';
import { type Reader } from './readers.js';
import { type Canary, type RolloutProgress } from './rollout-row.js';

/** Bounds the rollout's row. Beyond it, whole apps are left out. */
const restartKindsMax = 100;

type Kind = Pick<Reader, 'app' | 'build' | 'isPreload'>;

export function membersOf(cohort: readonly Canary[], readers: readonly Reader[]): Reader[] {
  const selected = new Set(cohort.map(nameOf));
  return readers.filter((reader) => selected.has(nameOf(reader)));
}

export function outsideOf<Each extends Identity>(group: readonly Identity[], all: readonly Each[]): Each[] {
  const names = new Set(group.map(nameOf));
  return all.filter((each) => !names.has(nameOf(each)));
}

function isAvailable({ isStopping, content }: Reader): boolean {
  return !isStopping && content !== 'blocked';
}

export function isEligible(reader: Reader): boolean {
  return reader.isTargeted && isAvailable(reader) && !isFailing(reader.health);
}

/** Processes of one kind apply the same keys at once. */
function kindOf(reader: Kind): string {
  return `${buildOf(reader)}${reader.isPreload === true ? ' preload' : ''}`;
}

/**
 * True when it cannot test the change. One that restarts its application stays a canary even if it reports startup values.
 * If it were dropped, it would be selected again without end, and its errors would not be counted.
 */
export function keepsStartupValues({ awaitsRestart, canRestart }: Reader): boolean {
  return awaitsRestart && !canRestart;
}

/** Records that processes like these would keep their startup values. */
export function withRestartNeeded(progress: RolloutProgress, readers: readonly Kind[]): RolloutProgress {
  if (readers.length === 0) return progress;
  const { restartApps = [], restartKinds = [] } = progress;
  const kinds = new Set([...restartKinds, ...readers.map(kindOf)]);
  const coversApps = kinds.size > restartKindsMax || restartApps.length > restartKinds.length;
  return {
    ...progress,
    restartApps: [...new Set([...restartApps, ...readers.map(({ app }) => app)])],
    restartKinds: coversApps ? undefined : [...kinds],
  };
}

/** Excludes the instances that could not test the changes: they would keep their startup values, or read none of the keys. */
export function ableToTest(
  readers: readonly Reader[],
  {
    restartApps = [],
    restartKinds,
    unaffectedBuilds = [],
  }: Pick<RolloutProgress, 'restartApps' | 'restartKinds' | 'unaffectedBuilds'>,
): readonly Reader[] {
  if (restartApps.length + unaffectedBuilds.length === 0) return readers;
  const unaffected = new Set(unaffectedBuilds);
  const needsRestart = (reader: Reader): boolean =>
    restartKinds?.includes(kindOf(reader)) ?? restartApps.includes(reader.app);
  return readers.map((reader) =>
    (reader.canRestart || !needsRestart(reader)) && !unaffected.has(buildOf(reader))
      ? reader
      : { ...reader, isTargeted: false },
  );
}

export function isOwnLeader({ isOwnApp, isLeader }: Reader): boolean {
  return isOwnApp && isLeader === true;
}

/** Instances whose reports say the most come first. */
function byPreference(a: Reader, b: Reader): number {
  return (
    Number(b.isOwnApp) - Number(a.isOwnApp) ||
    Number(b.sharedId === undefined) - Number(a.sharedId === undefined) ||
    Number(b.hasRecentWork === true) - Number(a.hasRecentWork === true) ||
    Number(b.health?.state === 'healthy') - Number(a.health?.state === 'healthy') ||
    b.coverage - a.coverage ||
    (nameOf(a) < nameOf(b) ? -1 : 1)
  );
}

/** The number of canaries that a cohort lacks for a step. */
export function vacancies(step: string, cohort: readonly Canary[], readers: readonly Reader[]): number {
  const eligible = outsideOf(cohort, readers).filter(isEligible);
  return Math.max(0, stepSize(step, cohort.length + eligible.length) - cohort.length);
}

interface Selection {
  readonly startedAfter?: number;
  readonly withLeaders?: boolean;
  /** The number of instances to select even if the cohort has its size. */
  readonly atLeast?: number;
  /** Instances that count toward the step's size, but must not be selected now. */
  readonly isDeferred?: (reader: Reader) => boolean;
}

/**
 * The canaries that bring a cohort up to the size of a step.
 *
 * `startedAfter` selects only instances that started after this time. `withLeaders` selects the leaders of the
 * rollout's apps first, and even beyond the size, because their work runs nowhere else.
 */
export function additions(
  step: string,
  cohort: readonly Canary[],
  readers: readonly Reader[],
  { startedAfter = -Infinity, withLeaders = false, atLeast = 0, isDeferred = () => false }: Selection = {},
): readonly Canary[] {
  const others = outsideOf(cohort, readers);
  const upApps = new Set(
    readers.filter((each) => isEligible(each) && !each.isStarting).map(({ app }) => app),
  );
  // A process that is still starting may be in an older crash loop, which would abort the rollout.
  const isReady = (reader: Reader): boolean =>
    !isDeferred(reader) && !(reader.isStarting && upApps.has(reader.app));
  const eligible = others.filter(
    (reader) => isEligible(reader) && (reader.startedAt ?? 0) > startedAfter && isReady(reader),
  );
  const comesFirst = (reader: Reader): boolean => withLeaders && isOwnLeader(reader);
  const leaders = eligible.filter(comesFirst);
  const missing = Math.max(vacancies(step, cohort, readers), atLeast) - leaders.length;
  const rest = missing > 0 ? eligible.filter((each) => !comesFirst(each)).sort(byPreference) : [];
  const testing = [...membersOf(cohort, readers), ...leaders];
  const chosen = [...leaders, ...untestedBuildsFirst(rest, testing).slice(0, missing)];
  // A gray rule matches ids regardless of the app, so every instance with a listed id must be observed.
  const ids = new Set([...cohort, ...chosen].map(({ instance }) => instance));
  return others
    .filter((reader) => isAvailable(reader) && (ids.has(reader.instance) || ids.has(reader.sharedId ?? '')))
    .map(({ app, instance, startedAt, isOwnApp, readsShards }) => ({
      app,
      instance,
      startedAt,
      isTrusted: isOwnApp,
      ...(readsShards && { readsShards }),
    }));
}

/** A change can harm only one build, so each build of the rollout's apps gets a canary before any gets a second. */
function untestedBuildsFirst(candidates: readonly Reader[], testing: readonly Reader[]): readonly Reader[] {
  const tested = new Set(testing.map(buildOf));
  const first: Reader[] = [];
  for (const reader of candidates) {
    if (!reader.isOwnApp || tested.has(buildOf(reader))) continue;
    tested.add(buildOf(reader));
    first.push(reader);
  }
  return [...new Set([...first, ...candidates])];
}

/** Those of the step's additions that can prove that they are alive. The others would delay every step. */
export function candidatesToProbe(
  step: string,
  cohort: readonly Canary[],
  readers: readonly Reader[],
  withLeaders = false,
): readonly Reader[] {
  const added = additions(step, cohort, readers, { withLeaders });
  return membersOf(added, readers).filter(({ takesProbes }) => takesProbes);
}

/** @param reader the last report under the canary's name. */
export function stateOf(canary: Canary, reader: Reader | undefined): RolloutCanary['state'] {
  if (reader === undefined || reader.startedAt !== canary.startedAt) return 'absent';
  if (reader.content === 'rejected') return 'rejected';
  if (reader.isStopping) return 'stopping';
  if (reader.content !== 'applied' || reader.awaitsRestart) return 'pending';
  const health = reader.health?.state ?? 'healthy';
  if (health === 'unhealthy') return health;
  return health === 'healthy' && !reader.isInProgress ? health : 'pending';
}
