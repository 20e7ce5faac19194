import { defaultVerdictBakeMs, hasPassed, isFailedVerdict, type VerdictState } from '@conclave/center-api';
import {
  type StoredDocument,
  type StoredEvidence,
  type VerdictRow,
} from '../../fleet/verdict/verdict-row.js';
import { orderedRules } from '../ordered-rules.js';
import { bakedMs, isBaked, isOverdue, nextBake, nextDeadline, shortHoldMs } from './bake.js';
import { type Findings, flat, hasCrashed, isOwn, wasFailing } from './findings.js';
import { withEvidence } from './grouped-findings.js';
import { type Finding } from './process-result.js';
import { hasWorseWork } from './release-work.js';

const mostUrgentFirst = ['failed', 'timed-out', 'pending', 'superseded', 'untested', 'working'] as const;

export interface Observation {
  readonly findings: Findings;
  /** False when the reports at the release are compacted, so that `Finding.before` means nothing. */
  readonly hasBaseline: boolean;
  /** True when a user has rolled one of the namespaces back. */
  readonly isUndone: boolean;
  /** True while some work looks worse, but not yet clearly or for long enough. */
  readonly hasSuspicion: boolean;
}

export interface Decision {
  /** With the new state, deadline, bake and evidence. */
  readonly row: VerdictRow;
  /** The namespaces whose failure calls for a rollback. */
  readonly toRollBack: readonly StoredDocument[];
  /** True when it holds only once instances have responded after the bake. */
  readonly needsProof?: boolean;
  /** True when instances use the release, and its first minute is not over. */
  readonly needsFollowUp?: boolean;
}

/** Decides a verdict. It is a pure function: time passes only through `row.observedMs`. */
export function decide(before: VerdictRow, observation: Observation): Decision {
  const { findings } = observation;
  const all = flat(findings);
  const counted = findings.map((each) => each && countedFindings(before, each, observation));
  const isReplaced = findings.every((each) => each === undefined);
  const seen = isReplaced
    ? before
    : { ...withEvidence(before, findings, counted), deadline: nextDeadline(before, all) };
  const row = { ...seen, state: stateOfRelease(seen, counted, observation) };
  if (isFailedVerdict(row.state)) return rollbackRules(failureOf(row, observation));
  if (isReplaced) return kept(withoutUnprovenSuccess(row));
  const decision = afterBake(row, all, row.state !== 'pending');
  if (decision.needsProof === true && hasWorseWork(row)) return failedForWorseWork(decision);
  const isUsed = all.some(({ isUnused }) => isUnused !== true);
  return {
    ...decision,
    row: withoutUnprovenSuccess(decision.row),
    needsFollowUp: isUsed && bakedMs(decision.row) < defaultVerdictBakeMs,
  };
}

/** Maintenance mode and a revoked key are meant, so this never rolls back. It waits for the bake's end, so that a failure still can. */
function failedForWorseWork({ row, ...decision }: Decision): Decision {
  const notRolledBack = row.policy.rollBack === 'never' ? undefined : 'not-caused';
  return { ...decision, row: { ...row, state: 'failed', mayBeIntended: true, notRolledBack } };
}

/** A crash is tolerated only because the restarted bake leaves time for a second one. */
function withoutUnprovenSuccess(row: VerdictRow): VerdictRow {
  const isCutOff = row.bake?.isRestarted === true && bakedMs(row) < row.bake.ms;
  return row.state === 'working' && isCutOff ? { ...row, state: 'untested' } : row;
}

/** The state of one namespace, by these findings. */
const stateRules = orderedRules<{ row: VerdictRow; findings: readonly Finding[] }, VerdictState>({
  'failed work fails it': ({ findings }) => findings.some(({ isWork }) => isWork) && 'failed',
  'so do failures that put the percentage out of reach': ({ row, findings }) =>
    !reachesPercentage(row, findings, ({ state }) => state !== 'failed') && 'failed',
  'it passes when enough instances have': ({ row, findings }) =>
    reachesPercentage(row, findings, hasPassed) && successOf(findings),
  'it is pending until the deadline': ({ row }) => !isOverdue(row) && 'pending',
  'it times out only if enough instances never applied it': ({ row }) =>
    row.bake === undefined && 'timed-out',
  otherwise: () => 'untested',
});

/** A release that has failed or timed out. */
interface Failure {
  readonly row: VerdictRow;
  readonly hasBaseline: boolean;
  /** The findings that the policy covers. For the environment's default, those are of the release's own apps. */
  readonly covered: readonly Finding[];
  /** For each namespace: those of them that were healthy before the release, and the state that they alone give it. */
  readonly healthy: readonly (readonly Finding[])[];
  readonly states: readonly VerdictState[];
}

/** A release is rolled back if instances fail with it, and did not before. Missing evidence never rolls it back. */
const rollbackRules = orderedRules<Failure, Decision>({
  'it is kept without a rollback policy': ({ row }) => row.policy.rollBack === 'never' && kept(row),
  'it is kept if the state before it is unknown': ({ row, hasBaseline }) =>
    (row.isHistoryLost === true || !hasBaseline) && kept({ ...row, notRolledBack: 'history-lost' }),
  'it is kept if no instance was healthy before it': ({ row, covered, healthy }) => {
    const hasFailed = covered.some(({ before }) => before === 'failed');
    const notRolledBack = hasFailed ? 'previous-failed' : 'previous-unproven';
    return covered.length > 0 && flat(healthy).length === 0 && kept({ ...row, notRolledBack });
  },
  'it is rolled back if the healthy instances fail it, or time it out by failing or being stuck': (
    failure,
  ) => {
    const { row, healthy, states } = failure;
    const isHarmed = (at: number): boolean => healthy[at]!.some((each) => isFailedOrStuck(row, each));
    const toRollBack = row.documents.filter(
      (_, at) => states[at] === 'failed' || (states[at] === 'timed-out' && isHarmed(at)),
    );
    return toRollBack.length > 0 && { row, toRollBack };
  },
  'it is kept after any other timeout': ({ row, states }) =>
    [row.state, ...states].includes('timed-out') && kept({ ...row, notRolledBack: 'not-caused' }),
  // The healthy instances can still fail, so it is kept only after their bake.
  otherwise: ({ row, healthy, states }) =>
    afterBake({ ...row, notRolledBack: 'not-caused' }, flat(healthy), !states.includes('pending')),
});

function failureOf(row: VerdictRow, { findings, hasBaseline }: Observation): Failure {
  const covered = findings.map((each = []) =>
    each.filter((finding) => row.policy.rollBack === 'requested' || isOwn(row, finding)),
  );
  const healthy = covered.map((each) => each.filter(({ before }) => before === 'healthy'));
  const states = healthy.map((each) => stateRules({ row, findings: each }));
  return { row, hasBaseline, covered: flat(covered), healthy, states };
}

/** Restarts take turns, so they are stuck only if none has ended lately. */
function isFailedOrStuck({ deadline, observedMs }: VerdictRow, { state, cause }: Finding): boolean {
  if (state !== 'pending') return state === 'failed';
  if (cause === 'restart') return deadline.advancedAtMs <= observedMs / 2;
  return cause === 'handler' || cause === 'resource';
}

/** Instances that were already failing are ignored, unless all were, their work fails only with the release, or the policy has a percentage. */
function countedFindings(
  { policy }: VerdictRow,
  all: readonly Finding[],
  seen: Observation,
): readonly Finding[] {
  const ignoresFailing = policy.percentage === undefined && seen.hasBaseline;
  if (!ignoresFailing || all.every(wasFailing)) return all;
  return all.filter((each) => !wasFailing(each) || hasPassed(each) || each.isWork === true);
}

/** The most urgent state of its namespaces. Work with warnings is never called working. */
function stateOfRelease(row: VerdictRow, counted: Findings, observation: Observation): VerdictState {
  const states = row.documents.flatMap((document, at) => {
    const findings = counted[at];
    if (findings === undefined) return stateOfReplaced(row, document, observation);
    // A namespace without readers does not make the others untested.
    return findings.length === 0 ? [] : stateRules({ row, findings });
  });
  const state = mostUrgentFirst.find((each) => states.includes(each)) ?? 'untested';
  const hasWarnings = observation.hasSuspicion || (row.requests?.findings ?? []).length > 0;
  return state === 'working' && hasWarnings ? 'untested' : state;
}

/** A newer release ends a bake with the evidence so far. It may be a hotfix, so any sign of failure prevents a success. */
function stateOfReplaced(row: VerdictRow, { evidence }: StoredDocument, seen: Observation): VerdictState {
  const isSuspect = seen.isUndone || seen.hasSuspicion || hasWorseWork(row) || evidence.some(hasCrashed);
  const isUnsettled = evidence.some(({ state }) => state === 'failed' || state === 'pending');
  return isSuspect || isUnsettled || bakedMs(row) < shortHoldMs ? 'superseded' : successOf(evidence);
}

function reachesPercentage(
  row: VerdictRow,
  all: readonly Finding[],
  counts: (each: Finding) => boolean,
): boolean {
  return 100 * all.filter(counts).length >= (row.policy.percentage ?? 100) * all.length - 1e-9;
}

function successOf(results: readonly Pick<StoredEvidence, 'state'>[]): VerdictState {
  return results.some(({ state }) => state === 'working') ? 'working' : 'untested';
}

/** Keeps a verdict pending until these instances have baked. */
function afterBake(before: VerdictRow, findings: readonly Finding[], isApplied: boolean): Decision {
  const row = { ...before, bake: nextBake(before, findings, isApplied) };
  return isApplied && isBaked(row) ? { ...kept(row), needsProof: true } : kept({ ...row, state: 'pending' });
}

function kept(row: VerdictRow): Decision {
  return { row, toRollBack: [] };
}
