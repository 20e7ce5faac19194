import { isRequestSignal, requestComparisonText, type RolloutHold } from '@conclave/center-api';
import { type StoredFinding } from '../../fleet/verdict/stored-requests.js';
import { severityOf } from '../evidence/severity.js';
import { orderedRules } from '../ordered-rules.js';
import { failuresOf, holdMs, isGone, isLost, type Observation, reasonOf } from './assessment.js';
import { keepsStartupValues, membersOf, outsideOf, withRestartNeeded } from './cohort.js';
import { type StoredReason } from './rollout-row.js';
import {
  resumed,
  type RolloutState,
  type Situation,
  situationOf,
  updated,
  withRestartedBake,
} from './situation.js';
import { isReplacing, needsNewProcesses, needsRestart, staffed, type Staffing } from './staffing.js';

/** A deployment stops each canary once, but not its replacement. A liveness probe's kills stop those too. */
const stoppedReplacementsMax = 2;
/** Beyond twice the number of canaries. More replacements would restart the bake for ever. */
const replacementsMax = 3;

export type Decision =
  | ({ readonly kind: 'continue' } & Omit<RolloutState, 'plan'>)
  | { readonly kind: 'promote' }
  | { readonly kind: 'abort'; readonly reason: StoredReason };

/** Decides a rollout's next action. It is a pure function: time passes only through `observation.elapsedMs`. */
export function decide(state: RolloutState, observation: Observation): Decision {
  return failureRules(situationOf(state, observation));
}

const failureRules = orderedRules<Situation, Decision>({
  'a rejection aborts even during a hold, because no outage explains it': ({ canaries }) => {
    const rejected = canaries.find(({ state }) => state === 'rejected');
    return rejected && abort(reasonOf('rejected', rejected));
  },
  'so do server errors, because their comparison has considered the other instances': ({ findings }) => {
    const finding = findings.find((each) => severityOf(each) === 'failure');
    return finding && abort(reasonOfFinding(finding));
  },
  'an outage of the store begins a hold': (facts) => !facts.isLive && hold(facts, 'store-outage', holdMs),
  'a hold continues until its time is over': (facts) => {
    const { reason, leftMs = 0 } = facts.memory.hold ?? {};
    return leftMs > facts.elapsedMs && hold(facts, reason!, leftMs - facts.elapsedMs);
  },
  'a failure of the cohort alone aborts': (facts) => {
    const failure = failuresOf(facts).find(({ isFleetWide }) => !isFleetWide);
    return failure && abort(failure.reason);
  },
  'a fleet-wide failure begins a hold, and aborts at the deadline': (facts) => {
    const [failure] = failuresOf(facts);
    if (failure === undefined) return undefined;
    if (facts.memory.stalledMs >= facts.plan.deadlineMs) return abort(failure.reason);
    return hold(updated(facts, {}, { stalledMs: facts.memory.stalledMs + holdMs }), 'fleet-failing', holdMs);
  },
  otherwise: (facts) => pauseRules(resumed(facts)),
});

const pauseRules = orderedRules<Situation, Decision>({
  'two stopped replacements abort, unless an earlier canary is left': ({ canaries, progress }) =>
    canaries.some(isGone) &&
    progress.stoppedReplacements! >= stoppedReplacementsMax &&
    progress.cohort.every(({ isReplacement }) => isReplacement) &&
    abort({ code: 'no-survivor' }),
  'a pause for worse requests aborts at the deadline, because the canaries keep the change': (facts) => {
    const reason = facts.progress.pause;
    if (!isRequestSignal(reason?.code)) return undefined;
    const undecidedMs = (facts.memory.undecidedMs ?? 0) + facts.elapsedMs;
    if (undecidedMs >= facts.plan.deadlineMs) return abort({ ...reason, code: 'undecided' });
    return pause(facts, reason, undecidedMs);
  },
  "any other pause continues, but worse requests replace a user's pause": (facts) => {
    const [reason, finding] = [facts.progress.pause, facts.findings[0]];
    return reason && pause(facts, finding && reason.code === 'user' ? reasonOfFinding(finding) : reason);
  },
  'a lost canary of another app pauses': (facts) => {
    const lost = facts.canaries.find(isLost);
    return lost && pause(facts, reasonOf('lost', lost));
  },
  'too many replacements pause': (facts) =>
    facts.canaries.some(isGone) &&
    facts.progress.replacements > replacementsMax + 2 * facts.canaries.length &&
    pause(facts, { code: 'unstable' }),
  'worse requests pause': (facts) => facts.findings[0] && pause(facts, reasonOfFinding(facts.findings[0])),
  'canaries that await a restart are dropped, and the bake restarts': (facts) => {
    const awaiting = membersOf(facts.progress.cohort, facts.readers).filter(keepsStartupValues);
    if (awaiting.length === 0) return undefined;
    const cohort = outsideOf(awaiting, facts.progress.cohort);
    const progress = { ...withRestartNeeded(facts.progress, awaiting), cohort };
    return proceed(withRestartedBake({ ...facts, progress }));
  },
  'a change that only a restart can test pauses, unless a canary awaits its replacement': (facts) =>
    facts.progress.cohort.length === 0 &&
    !isReplacing(facts) &&
    needsRestart(facts) &&
    proceed(facts, { pause: { code: 'restart-needed' } }),
  otherwise: (facts) => {
    const next = staffed(facts);
    if (!next.isShort && !next.addsServer && next.lagging === undefined) return bakeRules(withBakeTime(next));
    return stallRules(
      updated(next, {}, { stalledMs: facts.memory.stalledMs + facts.elapsedMs, wasHealthy: false }),
    );
  },
});

/** For a cohort that is incomplete, or not healthy yet. */
const stallRules = orderedRules<Staffing, Decision>({
  'a step waits until its deadline': (facts) =>
    facts.memory.stalledMs < facts.plan.deadlineMs && proceed(facts),
  'a replacement or a first canary is selected even after the deadline': (facts) =>
    facts.addsServer && (isReplacing(facts) || facts.canaries.length === 0) && proceed(facts),
  'a canary that is not healthy aborts': ({ lagging }) => lagging && abort(reasonOf('not-applied', lagging)),
  'a running task is awaited, until it finishes or turns out to be a server': (facts) =>
    !isReplacing(facts) && facts.canaries.length > 0 && proceed(facts),
  'a missing replacement pauses, and resuming allows any instance': (facts) =>
    needsNewProcesses(facts) &&
    proceed(facts, { pause: { code: 'no-replacement' } }, { finishStep: undefined }),
  otherwise: () => abort({ code: 'empty' }),
});

/** For a complete and healthy cohort. */
const bakeRules = orderedRules<Situation & { readonly stalledMs: number }, Decision>({
  'a bake continues until its time is over': (facts) => {
    const { bakedMs } = facts.memory;
    // Each checkpoint is a write of the whole cohort. The first ones are closer, because users see only the stored time.
    const intervalMs = Math.max(2_000, Math.min(bakedMs / 4, facts.plan.bakeMs / 20));
    const isCheckpoint = bakedMs - facts.progress.bakedMs >= intervalMs;
    return bakedMs < facts.plan.bakeMs && proceed(facts, isCheckpoint ? { bakedMs } : {});
  },
  'a gray release that has baked stays baked': (facts) =>
    facts.progress.bakedMs >= facts.plan.bakeMs && endStep(facts),
  'a step ends with signs of life and counts, because a report outlives a crash': (facts) =>
    facts.isConfirmed && facts.outstanding === undefined && endStep(facts),
  'a canary that sends no counts is awaited until the deadline, and then pauses': (facts) => {
    const { outstanding: { silent } = {}, stalledMs } = facts;
    if (silent === undefined) return undefined;
    if (stalledMs < facts.plan.deadlineMs) return proceed(facts, { isConfirming: true }, { stalledMs });
    return proceed(facts, { pause: { code: 'no-counts', app: silent.app, instance: silent.instance } });
  },
  otherwise: (facts) => proceed(facts, { isConfirming: true }),
});

/** The bake restarts when another release has changed the canaries' values. */
function withBakeTime(facts: Situation): Situation & { readonly stalledMs: number } {
  const { plan, progress, surroundings, elapsedMs } = facts;
  const next = (progress.surroundings ?? surroundings) === surroundings ? facts : withRestartedBake(facts);
  const bakedMs = Math.min(plan.bakeMs, next.memory.bakedMs + (next.memory.wasHealthy ? elapsedMs : 0));
  const stalledMs = facts.memory.stalledMs + elapsedMs;
  return { ...updated(next, { surroundings }, { bakedMs, stalledMs: 0, wasHealthy: true }), stalledMs };
}

function endStep(before: Situation): Decision {
  const { plan, progress, now } = before;
  const baked = updated(before, {
    cohort: progress.cohort.map((canary) => ({ ...canary, isReplacement: undefined })),
    replacements: 0,
    stoppedReplacements: undefined,
    stoppedApps: undefined,
    unexplainedExits: undefined,
    bakedMs: plan.bakeMs,
  });
  if (progress.step === plan.steps.length - 1) return plan.manual ? proceed(baked) : { kind: 'promote' };
  return proceed(withRestartedBake(baked), {
    step: progress.step + 1,
    stepBeganAt: now,
    surroundings: undefined,
  });
}

function proceed(...changed: Parameters<typeof updated>): Decision {
  const { progress, memory } = updated(...changed);
  return { kind: 'continue', progress, memory };
}

function hold(state: RolloutState, reason: RolloutHold, leftMs: number): Decision {
  return proceed(
    state,
    { hold: reason, isConfirming: undefined },
    { wasHealthy: false, hold: { reason, leftMs } },
  );
}

function pause(state: RolloutState, reason: StoredReason, undecidedMs = 0): Decision {
  return proceed(state, { pause: reason }, { wasHealthy: false, stalledMs: 0, undecidedMs });
}

function abort(reason: StoredReason): Decision {
  return { kind: 'abort', reason };
}

function reasonOfFinding(finding: StoredFinding): StoredReason {
  const { signal: code, app, instance } = finding;
  return { code, app, ...(instance !== '' && { instance }), detail: requestComparisonText(code, finding) };
}
