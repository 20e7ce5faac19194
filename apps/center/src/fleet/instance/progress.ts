import { judgeInstance, type NumberedRelease, type Progress, ProgressCounts } from '@conclave/center-api';
import { formatRef, type NamespaceRef, restartLimits, rolloutOfRule } from '@conclave/config-model';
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

class Tally {
  private readonly counts = new ProgressCounts();
  private readonly awaited: (readonly string[])[] = [];
  private readonly outdated: (readonly string[])[] = [];
  private pendingCanaries = 0;
  private selected: ProgressCounts | undefined;

  add(taken: TakenRelease): CountedState {
    const { awaitsRestart, changedSinceStartup, trial } = taken;
    const judgement = judgeInstance(taken);
    const counted = this.counts.add(judgement);
    if (trial !== undefined) (this.selected ??= new ProgressCounts()).add(judgement);
    if (counted === 'applied' && awaitsRestart !== undefined) this.awaited.push(awaitsRestart);
    if (counted === 'applied' && changedSinceStartup !== undefined) this.outdated.push(changedSinceStartup);
    if (counted === 'pending' && isRollout(trial)) this.pendingCanaries += 1;
    return counted;
  }

  totals(): Omit<Progress, keyof NumberedRelease | 'laggards'> {
    const { counts, awaited, outdated, pendingCanaries } = this;
    return {
      ...counts.totals(),
      ...(pendingCanaries > 0 && { pendingCanaries }),
      ...(this.selected && { selected: selectedTotals(this.selected) }),
      ...(awaited.length === 0 ? {} : { restartNeeded: summaryOf(awaited) }),
      ...(outdated.length === 0 ? {} : { changedSinceStartup: summaryOf(outdated) }),
    };
  }
}

function selectedTotals(counts: ProgressCounts): NonNullable<Progress['selected']> {
  const { applied, pending, rejected, failed } = counts.totals();
  return { applied, pending, rejected, ...(failed !== undefined && { failed }) };
}

/** The gray rule of a rollout is named like that of a trial. */
function isRollout(trial: string | undefined): boolean {
  return trial !== undefined && rolloutOfRule(`trial:${trial}`) !== undefined;
}

function summaryOf(byInstance: readonly (readonly string[])[]): NonNullable<Progress['overridden']> {
  const paths = [...new Set(byInstance.flat())].sort().slice(0, restartLimits.paths);
  return { instances: byInstance.length, paths };
}
