import { type NumberedRelease, type Progress } from '@conclave/center-api';
import { formatRef, type NamespaceRef, restartLimits } from '@conclave/config-model';
import { overriddenPaths } from './local-overrides.js';
import { messageSources, type NamespaceFilter, shownMessage } from './report-messages.js';
import { stateOfReport } from './report-states.js';
import { type InForceByName, type Report, type TakenRelease } from './taken-releases.js';

const laggardsMax = 100;

type Laggard = Progress['laggards'][number];
type CountedState = Laggard['state'] | 'applied' | 'unknown';

/** What a caller may know about instances. */
export interface InstanceScope {
  /** The other apps whose instances are named. The rest only count toward the totals. */
  readonly isNamed: (app: string) => boolean;
  readonly canView: NamespaceFilter;
}

export function progressOf(
  { app, namespace }: NamespaceRef,
  inForce: InForceByName,
  readers: readonly Report[],
  { isNamed, canView }: InstanceScope,
): Progress {
  const name = formatRef({ app, namespace });
  const tally = new Tally();
  const laggards: Laggard[] = [];
  const listed = { pending: 0, rejected: 0 };
  const overridden: (readonly string[])[] = [];
  const isAnyUp = readers.some(({ row }) => (row.starting ?? row.stopping) === undefined);
  for (const report of readers) {
    const known = stateOfReport(report, inForce);
    const reported = known.taken.get(name);
    if (reported === undefined) continue;
    const taken = isAnyUp ? reported : awaitingStart(reported);
    const state = tally.add(taken);
    const paths =
      state === 'applied' && known.hasOverrides ? overriddenPaths(report, name, inForce, canView) : [];
    if (paths.length > 0) overridden.push(paths);
    if (state === 'applied' || state === 'unknown' || (report.id.app !== app && !isNamed(report.id.app)))
      continue;
    // In a large fleet, the pending instances must not displace those that failed.
    if ((listed[state] += 1) > laggardsMax) continue;
    const error = errorOf(report, name, taken, canView);
    laggards.push({
      ...(report.id.app === app ? {} : { app: report.id.app }),
      instance: report.id.instance,
      state,
      ...(error === undefined ? {} : { error }),
      ...(taken.outcome && { outcome: taken.outcome }),
    });
  }
  return {
    app,
    namespace,
    release: (inForce.get(name)?.current?.release ?? 0n).toString(),
    ...tally.totals(),
    ...(overridden.length === 0 ? {} : { overridden: summaryOf(overridden) }),
    laggards: laggards
      .sort((a, b) => Number(b.state === 'rejected') - Number(a.state === 'rejected'))
      .slice(0, laggardsMax),
  };
}

/** While no instance is up, those that are starting are the only ones that can show whether the release works. */
function awaitingStart(taken: TakenRelease): TakenRelease {
  return taken.outcome?.cause === 'start'
    ? { ...taken, outcome: { state: 'in-progress', cause: 'start' } }
    : taken;
}

function errorOf(
  { row }: Report,
  name: string,
  taken: TakenRelease,
  canView: NamespaceFilter,
): string | undefined {
  const { error, errorOf: source = name, outcome } = taken;
  return error === undefined ? outcome?.reason : shownMessage(error, messageSources(row, source), canView);
}

/** Earlier CLIs read only `applied`, `pending` and `rejected`, so every outcome counts in one of those too. */
export function countedState({ state, outcome }: TakenRelease): CountedState {
  if (state === 'unknown') return state;
  if (state === 'rejected' || outcome?.state === 'failed') return 'rejected';
  return state !== 'applied' || outcome?.state === 'in-progress' ? 'pending' : state;
}

class Tally {
  private readonly counts = { applied: 0, pending: 0, rejected: 0 };
  private readonly parts = { unknown: 0, failed: 0, restarting: 0, unconfirmed: 0 };
  private readonly untested: string[] = [];
  private readonly awaited: (readonly string[])[] = [];
  private readonly outdated: (readonly string[])[] = [];

  add(taken: TakenRelease): CountedState {
    const { counts, parts } = this;
    const { outcome, awaitsRestart, changedSinceStartup } = taken;
    const counted = countedState(taken);
    if (counted === 'unknown') {
      parts.unknown += 1;
      return counted;
    }
    counts[counted] += 1;
    if (outcome?.state === 'failed') parts.failed += 1;
    // CLIs extend their default timeout for these, so a slow start does not roll a release back.
    if (counted === 'pending' && (outcome?.cause === 'restart' || outcome?.cause === 'start'))
      parts.restarting += 1;
    if (counted === 'applied' && outcome === undefined) parts.unconfirmed += 1;
    if (outcome?.state === 'not-exercised') this.untested.push(outcome.cause ?? 'unchecked');
    if (counted === 'applied' && awaitsRestart !== undefined) this.awaited.push(awaitsRestart);
    if (counted === 'applied' && changedSinceStartup !== undefined) this.outdated.push(changedSinceStartup);
    return counted;
  }

  totals(): Omit<Progress, keyof NumberedRelease | 'laggards'> {
    const { counts, parts, untested, awaited, outdated } = this;
    const notExercised = { instances: untested.length, causes: [...new Set(untested)].sort() };
    return {
      ...counts,
      ...Object.fromEntries(Object.entries(parts).filter(([, count]) => count > 0)),
      ...(untested.length === 0 ? {} : { notExercised }),
      ...(awaited.length === 0 ? {} : { restartNeeded: summaryOf(awaited) }),
      ...(outdated.length === 0 ? {} : { changedSinceStartup: summaryOf(outdated) }),
    };
  }
}

function summaryOf(byInstance: readonly (readonly string[])[]): NonNullable<Progress['overridden']> {
  const paths = [...new Set(byInstance.flat())].sort().slice(0, restartLimits.paths);
  return { instances: byInstance.length, paths };
}
