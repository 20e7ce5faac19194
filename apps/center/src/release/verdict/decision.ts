import {
  defaultVerdictBakeMs,
  defaultVerdictTimeoutMs,
  hasPassed,
  isFailedVerdict,
  type NoRollbackReason,
  type VerdictState,
} from '@conclave/center-api';
import {
  type Deadline,
  type StoredDocument,
  type StoredEvidence,
  type VerdictRow,
} from '../../fleet/verdict/verdict-row.js';
import { nameOf } from '../rollout/cohort.js';
import { bakedMs, isBaked, isOverdue, nextBake, shortHoldMs } from './bake.js';
import { boundedEvidence, evidenceOf } from './evidence.js';
import { hasDied } from './findings.js';
import { type Finding } from './process-result.js';

/** An instance that claims to be starting must not hold a pipeline for ever. */
const restartMaxMs = 10 * 60_000;

/** In the order of the row's documents; undefined for one that another release has replaced. */
type Findings = readonly (readonly Finding[] | undefined)[];

export interface Observation {
  readonly findings: Findings;
  /** False when the reports at the release are compacted, so that `Finding.before` says nothing. */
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

/**
 * Decides a verdict. A release is rolled back if instances fail with it, and did not before. Missing evidence never rolls
 * it back, and is never called working.
 *
 * It is a pure function: time passes only through `row.observedMs`.
 */
export function decide(before: VerdictRow, observation: Observation): Decision {
  const { policy, documents } = before;
  const { findings, hasBaseline } = observation;
  // A caller who names a percentage means all instances.
  const ignores = policy.rollBack === 'default' && policy.percentage === undefined && hasBaseline;
  const counted = findings.map((each) => (each && ignores ? withoutEarlierFailures(each) : each));
  const seen = withEvidence(before, findings, counted);
  const states = documents.flatMap((document, at) => {
    const own = counted[at];
    if (own === undefined)
      return hadPassed(before, document, observation) ? successOf(document.evidence) : 'superseded';
    // A namespace without readers does not make the others untested.
    return own.length === 0 ? [] : stateOf(seen, own);
  });
  const row = { ...seen, state: overallState(states) };
  if (isFailedVerdict(row.state)) return afterFailure(row, observation);
  const hasWarnings = observation.hasSuspicion || (row.requests?.findings ?? []).length > 0;
  const state = row.state === 'working' && hasWarnings ? 'untested' : row.state;
  if (findings.every((each) => each === undefined)) return { row: { ...row, state }, toRollBack: [] };
  const all = flat(findings);
  const decision = afterBake({ ...row, state }, all, state !== 'pending');
  const isUsed = all.some(({ isUnused }) => isUnused !== true);
  return { ...decision, needsFollowUp: isUsed && bakedMs(decision.row) < defaultVerdictBakeMs };
}

/** Keeps a verdict pending until these instances have baked. */
function afterBake(before: VerdictRow, findings: readonly Finding[], isApplied: boolean): Decision {
  const row = { ...before, bake: nextBake(before, findings, isApplied) };
  if (isApplied && isBaked(row)) return { row, toRollBack: [], needsProof: true };
  return { row: { ...row, state: 'pending' }, toRollBack: [] };
}

/** Only instances that were sound roll a release back. For the environment's default, they must be of its own apps. */
function afterFailure(row: VerdictRow, { findings, hasBaseline }: Observation): Decision {
  const { policy, documents } = row;
  if (policy.rollBack === 'never') return { row, toRollBack: [] };
  if (row.isHistoryLost === true || !hasBaseline) return kept(row, 'history-lost');
  const covered = findings.map((each = []) =>
    each.filter((finding) => policy.rollBack === 'requested' || isOwn(row, finding)),
  );
  const sound = covered.map((each) => each.filter(({ before }) => before === 'sound'));
  if (flat(covered).length > 0 && flat(sound).length === 0)
    return kept(
      row,
      flat(covered).some(({ before }) => before === 'failed') ? 'previous-failed' : 'previous-unproven',
    );
  const states = sound.map((each) => stateOf(row, each));
  const toRollBack = documents.filter(
    (_, at) =>
      states[at] === 'failed' ||
      (states[at] === 'timed-out' && sound[at]!.some((each) => isHarmed(row, each))),
  );
  if (toRollBack.length > 0) return { row, toRollBack };
  if (row.state === 'timed-out' || states.includes('timed-out')) return kept(row, 'not-caused');
  return afterBake({ ...row, notRolledBack: 'not-caused' }, flat(sound), !states.includes('pending'));
}

/** True for a failure, and for being stuck. Restarts take turns, so they are stuck only if none has ended lately. */
function isHarmed({ deadline, observedMs }: VerdictRow, { state, cause }: Finding): boolean {
  if (state !== 'pending') return state === 'failed';
  return (
    cause === 'handler' ||
    cause === 'resource' ||
    (cause === 'restart' && deadline.advancedAtMs <= observedMs / 2)
  );
}

function stateOf(row: VerdictRow, findings: readonly Finding[]): VerdictState {
  const isEnough = (some: readonly Finding[]): boolean =>
    100 * some.length >= (row.policy.percentage ?? 100) * findings.length - 1e-9;
  if (findings.some(({ isWork }) => isWork) || !isEnough(findings.filter(({ state }) => state !== 'failed')))
    return 'failed';
  if (isEnough(findings.filter(hasPassed))) return successOf(findings);
  if (!isOverdue(row)) return 'pending';
  return row.bake === undefined ? 'timed-out' : 'untested';
}

function successOf(results: readonly Pick<StoredEvidence, 'state'>[]): VerdictState {
  return results.some(({ state }) => state === 'working') ? 'working' : 'untested';
}

/** A newer release ends a bake with the evidence so far. It may be a hotfix, so any sign of harm prevents a success. */
function hadPassed(
  row: VerdictRow,
  { evidence }: StoredDocument,
  { isUndone, hasSuspicion }: Observation,
): boolean {
  const hasHarm = hasSuspicion || evidence.some((each) => each.state === 'failed' || hasDied(each));
  return (
    bakedMs(row) >= shortHoldMs && !evidence.some(({ state }) => state === 'pending') && !isUndone && !hasHarm
  );
}

function withEvidence(before: VerdictRow, findings: Findings, counted: Findings): VerdictRow {
  const { documents } = before;
  const all = flat(findings);
  if (findings.every((each) => each === undefined)) return before;
  return {
    ...before,
    deadline: nextDeadline(before, all),
    failedBefore: countOwn(
      before,
      all.filter((each) => each.before === 'failed'),
    ),
    failingBefore: countOwn(before, all.filter(wasFailing)),
    documents: documents.map((document, at) => {
      const included = new Set(counted[at]);
      const instances = findings[at]?.map((each): StoredEvidence =>
        included.has(each)
          ? evidenceOf(each)
          : { app: each.app, count: 1, instances: [each.instance], state: 'ignored' },
      );
      return instances === undefined
        ? document
        : { ...document, evidence: boundedEvidence(instances, document.app, documents.length) };
    }),
  };
}

function flat(findings: Findings): readonly Finding[] {
  return findings.flatMap((each) => each ?? []);
}

function overallState(states: readonly VerdictState[]): VerdictState {
  const order = ['failed', 'timed-out', 'pending', 'superseded', 'untested', 'working'] as const;
  return order.find((state) => states.includes(state)) ?? 'untested';
}

/** The default deadline begins again while instances start, because they restart in turns. */
function nextDeadline({ policy, deadline, observedMs }: VerdictRow, findings: readonly Finding[]): Deadline {
  const passed = Math.max(deadline.passed, findings.filter(hasPassed).length);
  const advancedAtMs = passed > deadline.passed ? observedMs : deadline.advancedAtMs;
  const isStarting = findings.some(
    ({ state, cause }) => state === 'pending' && (cause === 'restart' || cause === 'start'),
  );
  const isExtended = policy.timeoutMs === undefined && isStarting && observedMs < advancedAtMs + restartMaxMs;
  return {
    passed,
    advancedAtMs,
    endsAtMs: isExtended ? observedMs + defaultVerdictTimeoutMs : deadline.endsAtMs,
  };
}

/** If all were failing, they are the only evidence. */
function withoutEarlierFailures(findings: readonly Finding[]): readonly Finding[] {
  return findings.every(wasFailing)
    ? findings
    : findings.filter((each) => !wasFailing(each) || hasPassed(each));
}

export function wasFailing({ before }: Finding): boolean {
  return before === 'failed' || before === 'failing';
}

/** An instance counts once, however many of the namespaces it reads. */
function countOwn(row: VerdictRow, findings: readonly Finding[]): number {
  return new Set(findings.filter((each) => isOwn(row, each)).map(nameOf)).size;
}

function kept(row: VerdictRow, notRolledBack: NoRollbackReason): Decision {
  return { row: { ...row, notRolledBack }, toRollBack: [] };
}

export function isOwn({ documents }: VerdictRow, finding: Finding): boolean {
  return documents.some(({ app }) => app === finding.app);
}
