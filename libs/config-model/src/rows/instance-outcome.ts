import { type ConfigTree, type ConfigValue, isTree } from '../value.js';

/** The capability of an SDK that reports outcomes, and declares every way in which its application reads keys. */
export const outcomesCapability = 'outcomes';

const states = ['in-progress', 'working', 'failed', 'not-exercised'] as const;
const causes = [
  'handler',
  'resource',
  'job',
  'restart',
  'health-check',
  'restart-needed',
  'unused',
  'unchecked',
  'unhealthy',
  'held-back',
  'start',
  'stop',
] as const;

export const outcomeReasonMax = 200;

/** What can succeed with the values of a release. */
export const checkKinds = ['handler', 'resource', 'job', 'health-check', 'start'] as const;

/** The number of handlers, resources and so on that have succeeded. A kind without any is absent. */
export type PassedChecks = Readonly<Partial<Record<(typeof checkKinds)[number], number>>>;

/** Whether the application on one instance works with one release. */
export interface InstanceOutcome {
  /**
   * `working`: every handler, resource, job or check that uses the changed values has succeeded with them, and there is at
   * least one.
   */
  readonly state: (typeof states)[number];
  /**
   * Why the outcome has this state.
   *
   * - In progress or failed: a `handler`, a `resource`, a `job`, a `restart` or a `health-check`.
   * - Not tested: `restart-needed`, the keys are `unused`, the application is `unchecked`, it was already `unhealthy`,
   *   a `job` has failed once, or the release is `held-back` with another one that the instance rejects.
   * - `start` and `stop`: the application is starting or stopping.
   */
  readonly cause?: (typeof causes)[number];
  /** Why it failed, or what a late restart waits for. It never contains an error message. */
  readonly reason?: string;
  /** For `working`. */
  readonly checks?: PassedChecks;
  /** For `restart-needed`: the newest release has also changed values that the application uses at once. */
  readonly hasLiveChanges?: true;
}

/** A state from a later version reads as no outcome, and so as unconfirmed. */
export function outcomeOf(value: ConfigValue | undefined): { readonly outcome?: InstanceOutcome } {
  const fields = value !== undefined && isTree(value) ? value : {};
  const state = states.find((known) => known === fields['state']);
  if (state === undefined) return {};
  const cause = causes.find((known) => known === fields['cause']);
  const { reason, checks, hasLiveChanges } = fields;
  return {
    outcome: {
      state,
      ...(cause && { cause }),
      ...(typeof reason === 'string' && { reason: reason.slice(0, outcomeReasonMax) }),
      ...(checks !== undefined && isTree(checks) && { checks: checksOf(checks) }),
      ...(hasLiveChanges === true && { hasLiveChanges }),
    },
  };
}

function checksOf(counts: ConfigTree): PassedChecks {
  const known = checkKinds.flatMap((kind) => {
    const count = counts[kind];
    return typeof count === 'number' && Number.isSafeInteger(count) && count > 0
      ? [[kind, count] as const]
      : [];
  });
  return Object.fromEntries(known);
}
