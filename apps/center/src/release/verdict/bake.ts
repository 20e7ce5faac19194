import { defaultVerdictBakeMs, defaultVerdictTimeoutMs, hasPassed } from '@conclave/center-api';
import { type Deadline, type StoredBake, type VerdictRow } from '../../fleet/verdict/verdict-row.js';
import { isToleratedCrash } from './findings.js';
import { type Finding } from './process-result.js';

/** A wrong value often crashes a process just after its handler has returned, at the first message or request. */
export const shortHoldMs = 3_000;
/** How long after its end a bake waits for an instance that has become pending again, or for counts. */
const graceMs = 60_000;
/** An instance that claims to be starting must not hold a pipeline for ever. */
const restartMaxMs = 10 * 60_000;

/** The default deadline begins again while instances start, because they restart in turns. */
export function nextDeadline(row: VerdictRow, findings: readonly Finding[]): Deadline {
  const { policy, deadline, observedMs } = row;
  const passed = Math.max(deadline.passed, findings.filter(hasPassed).length);
  const advancedAtMs = passed > deadline.passed ? observedMs : deadline.advancedAtMs;
  const isStarting = findings.some(
    ({ state, cause }) => state === 'pending' && (cause === 'restart' || cause === 'start'),
  );
  const isExtended = policy.timeoutMs === undefined && isStarting && observedMs < advancedAtMs + restartMaxMs;
  const endsAtMs = isExtended ? observedMs + defaultVerdictTimeoutMs : deadline.endsAtMs;
  return { passed, advancedAtMs, endsAtMs };
}

/** @param isApplied true when enough instances have applied the release. The bake then runs, whatever they do later. */
export function nextBake(
  row: VerdictRow,
  findings: readonly Finding[],
  isApplied: boolean,
): StoredBake | undefined {
  const { bake, observedMs } = row;
  if (bake === undefined)
    return isApplied ? { ms: lengthOf(row, findings), beganAtMs: observedMs } : undefined;
  // The first crash restarts it, so that there is time for a second one. The short default would leave none.
  const crash = findings.find((each) => isToleratedCrash(each) && each.before === 'healthy');
  if (crash === undefined || bake.isRestarted === true) return bake;
  return {
    ms: row.policy.bakeMs ?? defaultVerdictBakeMs,
    beganAtMs: Math.max(bake.beganAtMs, observedMs - crash.ageMs!),
    isRestarted: true,
  };
}

function lengthOf({ policy, documents, taskBuilds = [] }: VerdictRow, findings: readonly Finding[]): number {
  const canRollBack = policy.rollBack !== 'never' && documents.some(({ previous }) => previous !== '0');
  // Between two runs of a task, the next one can still test the release.
  if (findings.length === 0 && !(canRollBack && taskBuilds.length > 0)) return 0;
  const ms = policy.bakeMs ?? (canRollBack ? defaultVerdictBakeMs : shortHoldMs);
  const originals = findings.filter(({ isNew }) => isNew !== true);
  const isUnused = originals.length > 0 && originals.every((each) => each.isUnused === true);
  return isUnused ? Math.min(ms, shortHoldMs) : ms;
}

export function bakedMs({ bake, observedMs }: VerdictRow): number {
  return bake === undefined ? 0 : observedMs - bake.beganAtMs;
}

export function isBaked(row: VerdictRow): boolean {
  return row.bake !== undefined && (bakedMs(row) >= row.bake.ms || isOverdue(row));
}

/** True when the verdict must be reached with the evidence so far. */
export function isOverdue(row: VerdictRow): boolean {
  const { bake, policy, deadline, observedMs } = row;
  if (bake === undefined) return observedMs >= deadline.endsAtMs;
  return observedMs >= (policy.timeoutMs ?? Infinity) || bakedMs(row) >= bake.ms + graceMs;
}
