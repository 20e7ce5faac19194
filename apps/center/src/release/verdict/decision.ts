import {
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
import { boundedEvidence } from './evidence.js';
import { type Finding } from './process-result.js';

/** An instance that claims to be starting must not hold a pipeline for ever. */
const restartMaxMs = 10 * 60_000;

export interface Observation {
  /** In the order of the row's documents; undefined for one that another release has replaced. */
  readonly findings: readonly (readonly Finding[] | undefined)[];
  /** False when the reports at the release are compacted, so that `Finding.before` says nothing. */
  readonly hasBaseline: boolean;
}

export interface Decision {
  /** With the new state, deadline and evidence. */
  readonly row: VerdictRow;
  /** The namespaces whose failure calls for a rollback. */
  readonly toRollBack: readonly StoredDocument[];
}

/** Decides a verdict. It is a pure function: time passes only through `row.observedMs`. */
export function decide(before: VerdictRow, observation: Observation): Decision {
  const { policy, documents } = before;
  const all = observation.findings.flatMap((findings) => findings ?? []);
  // A caller who names a percentage means all instances.
  const ignores = policy.rollBack === 'default' && policy.percentage === undefined && observation.hasBaseline;
  const counted = observation.findings.map((findings) =>
    findings && ignores ? withoutEarlierFailures(findings) : findings,
  );
  const row: VerdictRow = {
    ...before,
    deadline: nextDeadline(before, all),
    failedBefore: countOwn(
      before,
      all.filter((each) => each.before === 'failed'),
    ),
    failingBefore: countOwn(before, all.filter(wasFailing)),
    documents: documents.map((document, at) => {
      const findings = observation.findings[at];
      if (findings === undefined) return document;
      const included = new Set(counted[at]);
      const instances = findings.map((each) => evidenceOf(each, included.has(each)));
      return { ...document, evidence: boundedEvidence(instances, document.app, documents.length) };
    }),
  };
  const states = counted.map((findings) => stateOf(row, findings));
  // A namespace without readers does not make the others untested.
  const state = overallState(states.filter((_, at) => counted[at]?.length !== 0));
  if (!isFailedVerdict(state) || policy.rollBack === 'never')
    return { row: { ...row, state }, toRollBack: [] };
  if (row.isHistoryLost === true) return kept({ ...row, state }, 'history-lost');
  return policy.rollBack === 'default'
    ? byDefault({ ...row, state }, observation)
    : { row: { ...row, state }, toRollBack: failedAmong(row, states) };
}

/** The default must not undo a hotfix. It acts only for instances of the own apps that were sound before. */
function byDefault(row: VerdictRow, { findings, hasBaseline }: Observation): Decision {
  if (!hasBaseline) return kept(row, 'history-lost');
  const own = findings.map((each) => each?.filter((finding) => isOwn(row, finding)));
  const earlier = own.flatMap((each) => each ?? []).map(({ before }) => before);
  if (earlier.length > 0 && !earlier.includes('sound'))
    return kept(row, earlier.includes('failed') ? 'previous-failed' : 'previous-unproven');
  const states = own.map((each) =>
    stateOf(
      row,
      each?.filter(({ before }) => before === 'sound'),
    ),
  );
  const toRollBack = failedAmong(row, states);
  if (toRollBack.length > 0) return { row, toRollBack };
  return states.includes('pending')
    ? { row: { ...row, state: 'pending' }, toRollBack }
    : kept(row, 'not-caused');
}

function stateOf(
  { policy, observedMs, deadline }: VerdictRow,
  findings: readonly Finding[] | undefined,
): VerdictState {
  if (findings === undefined) return 'superseded';
  const isExpired = observedMs >= deadline.endsAtMs;
  // A replacement that has not come was a scale-down.
  const counted = findings.filter(({ cause }) => !isExpired || cause !== 'replacement');
  const isEnough = (some: readonly Finding[]): boolean =>
    100 * some.length >= (policy.percentage ?? 100) * counted.length - 1e-9;
  if (isEnough(counted.filter(hasPassed)))
    return counted.some(({ state }) => state === 'working') ? 'working' : 'untested';
  if (!isEnough(counted.filter(({ state }) => state !== 'failed'))) return 'failed';
  return isExpired ? 'timed-out' : 'pending';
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

function wasFailing({ before }: Finding): boolean {
  return before === 'failed' || before === 'failing';
}

/** An instance counts once, however many of the namespaces it reads. */
function countOwn(row: VerdictRow, findings: readonly Finding[]): number {
  return new Set(findings.filter((each) => isOwn(row, each)).map(nameOf)).size;
}

function evidenceOf(
  { app, instance, state, cause, reason, sources, ageMs }: Finding,
  isCounted: boolean,
): StoredEvidence {
  const instances = instance === '' ? [] : [instance];
  if (!isCounted) return { app, count: 1, instances, state: 'ignored' };
  return {
    app,
    count: 1,
    instances,
    state,
    cause,
    reason,
    sources,
    ageMs: cause === 'crashed' || cause === 'missing' ? ageMs : undefined,
  };
}

function failedAmong({ documents }: VerdictRow, states: readonly VerdictState[]): readonly StoredDocument[] {
  return documents.filter((_, at) => isFailedVerdict(states[at]!));
}

function kept(row: VerdictRow, notRolledBack: NoRollbackReason): Decision {
  return { row: { ...row, notRolledBack }, toRollBack: [] };
}

export function isOwn({ documents }: VerdictRow, finding: Finding): boolean {
  return documents.some(({ app }) => app === finding.app);
}
