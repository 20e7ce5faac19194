import { type Progress } from '@conclave/center-api';
import { formatRef, type NamespaceRef, restartLimits } from '@conclave/config-model';
import { overriddenPaths } from './local-overrides.js';
import { messageSources, type NamespaceFilter, shownMessage } from './report-messages.js';
import { stateOfReport } from './report-states.js';
import { type InForceByName, type Report } from './taken-releases.js';

const laggardsMax = 100;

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
  const counts = { applied: 0, pending: 0, missing: 0, rejected: 0, unknown: 0 };
  const laggards: Progress['laggards'][number][] = [];
  const awaited: (readonly string[])[] = [];
  const overridden: (readonly string[])[] = [];
  for (const report of readers) {
    const { id, row } = report;
    const known = stateOfReport(report, inForce);
    const taken = known.taken.get(name);
    if (taken === undefined) continue;
    const { state, error, errorOf = name } = taken;
    counts[state] += 1;
    if (state === 'applied' && taken.awaitsRestart !== undefined) awaited.push(taken.awaitsRestart);
    const paths =
      state === 'applied' && known.hasOverrides ? overriddenPaths(report, name, inForce, canView) : [];
    if (paths.length > 0) overridden.push(paths);
    if (state === 'applied' || state === 'unknown' || laggards.length === laggardsMax) continue;
    if (id.app !== app && !isNamed(id.app)) continue;
    laggards.push({
      ...(id.app === app ? {} : { app: id.app }),
      instance: id.instance,
      state: state === 'rejected' ? state : 'pending',
      ...(error === undefined ? {} : { error: shownMessage(error, messageSources(row, errorOf), canView) }),
    });
  }
  const { applied, pending, missing, rejected, unknown } = counts;
  return {
    app,
    namespace,
    release: (inForce.get(name)?.current?.release ?? 0n).toString(),
    applied,
    pending: pending + missing,
    rejected,
    ...(unknown === 0 ? {} : { unknown }),
    ...(awaited.length === 0 ? {} : { restartNeeded: summaryOf(awaited) }),
    ...(overridden.length === 0 ? {} : { overridden: summaryOf(overridden) }),
    laggards,
  };
}

function summaryOf(byInstance: readonly (readonly string[])[]): NonNullable<Progress['overridden']> {
  const paths = [...new Set(byInstance.flat())].sort().slice(0, restartLimits.paths);
  return { instances: byInstance.length, paths };
}
