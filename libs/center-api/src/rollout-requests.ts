import { type PassedChecks, type WorkKind, workKindOf, workKinds } from '@conclave/config-model';

/**
 * How an instance's work can be worse with a change. `server-errors` (5xx except 503, connections that the server
 * destroys, failed work and failed probes) abort a rollout and fail a release. The other signals can be intended, so they
 * pause a rollout, and fail a release without rolling it back. The exception is `failed-calls` to an address that a release
 * has changed, which can roll it back. `lost-traffic` also covers outgoing calls that have stopped. Later versions may add signals.
 */
export const requestSignals = [
  'server-errors',
  'client-errors',
  'unavailable',
  'overdue',
  'slow',
  'lost-traffic',
  'failed-calls',
] as const;

export type RequestSignal = (typeof requestSignals)[number];

/** The number of requests that show a signal, among all that were counted. */
export interface RequestRatio {
  readonly affected: number;
  readonly total: number;
}

export interface RequestComparison {
  readonly app: string;
  /** Empty when the sampled instances of a build were compared together. */
  readonly instance: string;
  /**
   * A method and a route template, such as `POST /orders/:id`, or a kind of work and its name, such as `job mail`. It is
   * the kind alone for all of that work together, and absent for all routes together. Outgoing calls are named by the
   * config key of their address, such as `call PAYMENT_URL`, or `call (other)`.
   */
  readonly route?: string | undefined;
  /** For `slow`: the affected requests took longer than this. */
  readonly slowerThanMs?: number | undefined;
  /** For `client-errors`: 404 responses do not count as affected. */
  readonly ignoresNotFound?: true | undefined;
  /** The failed queries of the pools that the change has rebuilt, by error code. */
  readonly errorCodes?: Readonly<Record<string, number>> | undefined;
  /** The instance with the change. For `lost-traffic`, `total` is what its past predicts, and `affected` is what is missing. */
  readonly canary: RequestRatio;
  /** Other instances of the same app and build, in the same period. */
  readonly others?: RequestRatio | undefined;
  /** The canary before it received the change. */
  readonly past?: RequestRatio | undefined;
}

/** A canary's requests were clearly worse than its baselines, and stayed so. */
export interface RequestFinding {
  readonly signal: RequestSignal;
  /**
   * `stops`: it aborts or pauses the rollout. `accepted`: a user has resumed the rollout. The others are warnings,
   * because the rollout expects errors, there is no baseline to compare with, the environment does not pause, or
   * no config key has the address of the failed calls.
   */
  readonly effect: 'stops' | 'accepted' | 'expected' | 'no-others' | 'no-pause' | 'no-key';
  /** Absent unless you can view the canary's app. */
  readonly comparison?: RequestComparison | undefined;
}

export interface RequestSummary {
  readonly requests: number;
  /** 5xx responses except 503, and connections that the server destroyed. */
  readonly serverErrors: number;
  /** 4xx and 503 responses, other rejected work, and overdue requests. */
  readonly otherFailures: number;
  /** 95% of the responses took at most this long, rounded up to a bound. 10,000 means over 3 s. Absent without responses. */
  readonly p95Ms?: number | undefined;
}

export interface RequestPoint {
  /** The end of the period, in milliseconds since the Unix epoch. It began at the previous point. */
  readonly at: number;
  readonly canaries: RequestSummary;
  readonly others: RequestSummary;
}

/** The requests of a sample of one app's instances, since its first canary applied the change. */
export interface AppRequests {
  readonly app: string;
  /** False when the canaries have served too few requests to test the change. */
  readonly isExercised: boolean;
  readonly canaries: RequestSummary;
  readonly others: RequestSummary;
  /** At most 40, oldest first. A verdict with a `recovery` also has those after its rollback. */
  readonly points: readonly RequestPoint[];
  /** The same instances in up to 5 minutes before the change. */
  readonly before?: RequestSummary | undefined;
  /** The counts of each kind of work. The summaries add all kinds except probes and queries. */
  readonly work?: readonly WorkCount[] | undefined;
  /** Up to five routes, queues or handlers with failures, the worst first. */
  readonly worst?: readonly NamedWorkCount[] | undefined;
  /** What has succeeded on a canary. A verdict has this in its evidence. */
  readonly checks?: PassedChecks | undefined;
}

/** Work of the sampled instances that have the change. `affected` counts server errors and failures. */
export interface WorkCount {
  readonly kind: WorkKind;
  readonly now: RequestRatio;
  /** Absent without a past. */
  readonly before?: RequestRatio | undefined;
}

export interface NamedWorkCount extends WorkCount {
  /** As in {@link RequestComparison.route}. */
  readonly name: string;
}

export interface RolloutRequests {
  /** The apps that you can view. */
  readonly apps: readonly AppRequests[];
  /** At most one for each app and signal. */
  readonly findings: readonly RequestFinding[];
}

export function isRequestSignal(code: string | undefined): code is RequestSignal {
  return requestSignals.some((signal) => signal === code);
}

/** True for `client-errors` of work other than HTTP requests, which has no status. */
export function isRejectedWork(signal: RequestSignal, route: string): boolean {
  return signal === 'client-errors' && workKindOf(route) !== 'request';
}

/** True for `lost-traffic` of outgoing calls: the instance has stopped making them, while its work continues. */
export function isStoppedCalls(signal: RequestSignal, route: string): boolean {
  return signal === 'lost-traffic' && workKindOf(route) === 'call';
}

const outcomes: Readonly<Record<RequestSignal, string>> = {
  'server-errors': 'failed',
  'client-errors': 'got a 4xx response',
  unavailable: 'got a 503 response',
  overdue: 'were overdue',
  slow: 'were slow',
  'lost-traffic': 'expected did not arrive',
  'failed-calls': 'failed',
};

const allOfKind: Readonly<Record<WorkKind, string>> = {
  request: 'all routes',
  job: 'all jobs',
  message: 'all messages',
  graphql: 'all GraphQL operations',
  query: 'all queries',
  custom: 'all recorded work',
  probe: 'health probes',
};

function outcomeText(
  signal: RequestSignal,
  { route = '', slowerThanMs, ignoresNotFound }: RequestComparison,
): string {
  if (isRejectedWork(signal, route)) return 'were rejected';
  if (isStoppedCalls(signal, route)) return 'expected calls were not made';
  if (slowerThanMs !== undefined) return `took over ${slowerThanMs} ms`;
  return outcomes[signal] + (ignoresNotFound ? ' other than 404' : '');
}

/**
 * Describes a comparison in English, such as `POST /pay: 41 of 42 failed on the canary, 0 of 85 elsewhere`.
 *
 * @param place where the change runs.
 */
export function requestComparisonText(
  signal: RequestSignal,
  comparison: RequestComparison,
  place = 'on the canary',
): string {
  const { route = 'request', errorCodes = {}, canary, others, past } = comparison;
  const kind = workKinds.find((each) => each === route);
  const text = ({ affected, total }: RequestRatio): string => `${affected} of ${total}`;
  const outcome = outcomeText(signal, comparison);
  const baseline = others ? `, ${text(others)} elsewhere` : past ? `, ${text(past)} before the change` : '';
  const codes = Object.entries(errorCodes)
    .map(([code, count]) => `${code}: ${count}`)
    .join(', ');
  return `${kind ? allOfKind[kind] : route}: ${text(canary)} ${outcome} ${place}${baseline}${codes && ` (database errors ${codes})`}`;
}
