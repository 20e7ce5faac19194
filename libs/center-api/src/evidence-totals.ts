import { checkKinds, type PassedChecks, workKinds } from '@conclave/config-model';
import { type AppRequests, type RequestRatio, type WorkCount } from './rollout-requests.js';

export interface CheckCount {
  readonly kind: keyof PassedChecks;
  readonly count: number;
}

/** Each kind of work that has run, added up over the apps. It has no `before` if none of them has a past. */
export function workTotals(apps: readonly Pick<AppRequests, 'work'>[]): readonly WorkCount[] {
  const all = apps.flatMap(({ work = [] }) => work);
  return workKinds.flatMap((kind) => {
    const counts = all.filter((each) => each.kind === kind);
    const now = sum(counts.map((each) => each.now));
    const before = sum(counts.flatMap((each) => each.before ?? []));
    return now.total === 0 ? [] : { kind, now, ...(before.total > 0 && { before }) };
  });
}

/** True if some work has failed, or had another error such as a 503 response. A verdict can pass with as many as before. */
export function hasCountedFailures(apps: readonly Pick<AppRequests, 'work' | 'canaries'>[]): boolean {
  return (
    workTotals(apps).some(({ now }) => now.affected > 0) ||
    apps.some(({ canaries }) => canaries.otherFailures > 0)
  );
}

/** Each kind of check that has passed, with the highest number on one instance. */
export function checkTotals(passed: readonly (PassedChecks | undefined)[]): readonly CheckCount[] {
  return checkKinds
    .map((kind) => ({ kind, count: Math.max(0, ...passed.map((checks) => checks?.[kind] ?? 0)) }))
    .filter(({ count }) => count > 0);
}

function sum(ratios: readonly RequestRatio[]): RequestRatio {
  return ratios.reduce((a, b) => ({ affected: a.affected + b.affected, total: a.total + b.total }), {
    affected: 0,
    total: 0,
  });
}
