import { CenterError } from './failure.js';
import {
  type Rollout,
  type RolloutPlan,
  type RolloutPreview,
  type RolloutReason,
  type RolloutReasonCode,
} from './rollout.js';

const stepsMax = 20;
const labelBytesMax = 4_096;
const defaultMs = 5 * 60_000;
const durationMaxMs = 7 * 86_400_000;

/** For a user who names no steps. {@link withoutEmptySteps} fits them to a fleet. */
export const defaultSteps: readonly string[] = ['1', '10%', '100%'];

/** Omits the steps that add no instance. If none adds one, the fleet is unknown, so all stay. */
export function withoutEmptySteps(preview: RolloutPreview): RolloutPreview {
  const steps = preview.steps.filter(({ size }, at, all) => size > (all[at - 1]?.size ?? 0));
  return steps.length === 0 ? preview : { ...preview, steps };
}

/** Validates a plan and fills in its defaults. @throws CenterError `invalid` */
export function completePlan(plan: RolloutPlan): Required<RolloutPlan> {
  const { bakeMs, deadlineMs, labels, manual } = plan;
  return {
    steps: checkedSteps(plan.steps),
    bakeMs: checkedDuration('bakeMs', 'the bake time', bakeMs ?? defaultMs),
    deadlineMs: checkedDuration('deadlineMs', 'the step deadline', deadlineMs ?? defaultMs),
    labels: checkedLabels(labels ?? {}),
    manual: manual ?? false,
  };
}

/** The number of instances that a step selects from a population. A percentage is rounded up. */
export function stepSize(step: string, population: number): number {
  const number = Number.parseFloat(step);
  // Hundredths of a percent keep the product an integer, so 7% of 100 is not rounded up to 8.
  const size = step.endsWith('%') ? Math.ceil((Math.round(number * 100) * population) / 10_000) : number;
  return Math.min(size, population);
}

/** Parses `zone=a` pairs. Several values of one label are alternatives. @throws CenterError `invalid` */
export function parseLabels(pairs: readonly string[]): Record<string, readonly string[]> {
  const labels = new Map<string, readonly string[]>();
  for (const pair of pairs) {
    const at = pair.indexOf('=');
    const name = pair.slice(0, Math.max(0, at)).trim();
    if (name === '') throw invalid('labels', `'${pair}' is not a label; write NAME=VALUE, such as zone=a`);
    labels.set(name, [...(labels.get(name) ?? []), pair.slice(at + 1).trim()]);
  }
  return Object.fromEntries(labels);
}

function checkedSteps(given: readonly string[]): readonly string[] {
  const steps = given.map((step) => step.trim());
  if (steps.length === 0 || steps.length > stepsMax)
    throw invalid('steps', `a rollout needs 1 to ${stepsMax} steps, such as 1,10%,100%`);
  const largest = { count: 0, percentage: 0 };
  for (const step of steps) {
    const kind = step.endsWith('%') ? 'percentage' : 'count';
    const number = Number.parseFloat(step);
    const isValid =
      kind === 'count' ? /^\d{1,6}$/.test(step) : /^\d{1,3}(\.\d\d?)?%$/.test(step) && number <= 100;
    if (!isValid || number === 0)
      throw invalid(
        'steps',
        `'${step.slice(0, 40)}' is not a step; use a count from 1, or a percentage up to 100%`,
      );
    if (number <= largest[kind] || largest.percentage === 100)
      throw invalid(
        'steps',
        `step '${step}' is not larger than an earlier one; list the steps in ascending order`,
      );
    largest[kind] = number;
  }
  return steps;
}

function checkedDuration(field: string, name: string, ms: number): number {
  if (Number.isInteger(ms) && ms >= 1_000 && ms <= durationMaxMs) return ms;
  throw invalid(field, `${name} must be between 1 second and 7 days`);
}

function checkedLabels(labels: Required<RolloutPlan>['labels']): Required<RolloutPlan>['labels'] {
  const isList = (values: unknown): boolean =>
    Array.isArray(values) && values.length > 0 && values.every((value) => typeof value === 'string');
  if (!Object.values(labels).every(isList))
    throw invalid('labels', 'each label needs a list of values, such as {"zone": ["a"]}');
  if (JSON.stringify(labels).length > labelBytesMax)
    throw invalid('labels', `the labels exceed ${labelBytesMax} characters; use fewer`);
  return labels;
}

function invalid(field: string, message: string): CenterError {
  return new CenterError({
    code: 'invalid',
    field: `plan.${field}`,
    message: `${message}; nothing was changed`,
  });
}

const reasons: Readonly<Record<RolloutReasonCode, (who: string) => string>> = {
  user: (who) => `requested by ${who}`,
  superseded: () => 'a release, rollback or restore replaced it',
  rejected: (who) => `${who} rejected the change`,
  unhealthy: (who) => `${who} failed its health check`,
  'handler-failed': (who) => `${who} failed to handle the change`,
  restarted: (who) => `${who} restarted without a clean shutdown`,
  absent: (who) => `${who} has been unreachable for 30 s`,
  'no-survivor': () => 'three canaries stopped, and none survived',
  empty: () => 'no healthy instance matched before the deadline',
  'not-applied': (who) => `${who} was not healthy with the change before the deadline`,
  lost: (who) => `${who} disappeared, and it belongs to another app`,
  returned: (who) => `${who} stopped responding and came back, so the change may have frozen it`,
  unstable: () => 'canaries keep stopping',
  'no-replacement': () =>
    'a canary stopped, and no new instance has started to replace it; resume to use a running one',
  'restart-needed': () =>
    'it changes keys that apply only at a restart, and no instance was ready under conclave run --restart; start one and resume, or promote without a canary',
  'preflight-failed': () => 'preflight blocks the promotion; promote it yourself to see why',
  'missing-keys': () => 'instances lack the key for its secrets; promote it yourself to see which',
  'too-large': () => 'the cohort no longer fits into one transaction',
  'promotion-failed': () => 'the automatic promotion was rejected; promote it yourself to see why',
  'server-errors': (who) => `${who} has more server errors with the change`,
  'lost-traffic': (who) => `${who} has lost its traffic with the change`,
  'failed-calls': (who) => `${who} has more failed outgoing calls with the change`,
  'client-errors': (who) => `${who} rejects more requests with the change`,
  unavailable: (who) => `${who} is unavailable for more requests with the change`,
  overdue: (who) => `${who} leaves more requests without a response with the change`,
  slow: (who) => `${who} is much slower with the change`,
  undecided: (who) => `the requests of ${who} paused it, and it was not resumed before the deadline`,
  'no-counts': (who) => `${who} has not sent its request counts; resume to continue without them`,
};

/** Describes a reason in English. */
export function rolloutReasonText({ code, instance, by, detail }: RolloutReason): string {
  const text = Object.hasOwn(reasons, code) ? reasons[code](by ?? instance ?? 'an instance') : code;
  return detail === undefined ? text : `${text}: ${detail}`;
}

/** True when the drafts have none of an aborted rollout's changes, and will not get any. */
export function hasLeftDrafts({ documents }: Pick<Rollout, 'documents'>): boolean {
  return documents.every(({ paths, notInDraft }) => notInDraft?.length === paths.length);
}

/** True while a step or a part of its bake remains. For a promoted rollout, a user has skipped that rest. */
export function hasRemainingBake({
  plan,
  step,
  bakedMs,
}: Pick<Rollout, 'plan' | 'step' | 'bakedMs'>): boolean {
  return step < plan.steps.length - 1 || bakedMs < plan.bakeMs;
}

/** The number of instances in the current step, including those that it is about to add. */
export function instancesOfStep({ selected, joining = 0 }: Pick<Rollout, 'selected' | 'joining'>): number {
  return selected + joining;
}
