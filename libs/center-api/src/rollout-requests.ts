/**
 * How a canary's requests can be worse than others. `server-errors` (5xx except 503, and connections that the server
 * destroys) abort a rollout. The other signals can be intended, so they pause it or only warn.
 */
export const requestSignals = ['server-errors', 'client-errors', 'unavailable', 'overdue', 'slow'] as const;

export type RequestSignal = (typeof requestSignals)[number];

/** The number of requests that show a signal, among all that were counted. */
export interface RequestRatio {
  readonly affected: number;
  readonly total: number;
}

export interface RequestComparison {
  readonly app: string;
  readonly instance: string;
  /** A method and a route template, such as `POST /orders/:id`. Absent for all routes together. */
  readonly route?: string | undefined;
  /** For `slow`: the affected requests took longer than this. */
  readonly slowerThanMs?: number | undefined;
  /** For `client-errors`: 404 responses do not count as affected. */
  readonly ignoresNotFound?: true | undefined;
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
   * because the rollout expects errors, no other instance served such requests, or the environment does not pause.
   */
  readonly effect: 'stops' | 'accepted' | 'expected' | 'no-others' | 'no-pause';
  /** Absent unless you can view the canary's app. */
  readonly comparison?: RequestComparison | undefined;
}

export interface RequestSummary {
  readonly requests: number;
  /** 5xx responses except 503, and connections that the server destroyed. */
  readonly serverErrors: number;
  /** 4xx and 503 responses, and overdue requests. */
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
  /** At most 40, oldest first. */
  readonly points: readonly RequestPoint[];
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

const outcomes: Readonly<Record<RequestSignal, string>> = {
  'server-errors': 'failed',
  'client-errors': 'got a 4xx response',
  unavailable: 'got a 503 response',
  overdue: 'were overdue',
  slow: 'were slow',
};

/** Describes a comparison in English, such as `POST /pay: 41 of 42 failed on the canary, 0 of 85 elsewhere`. */
export function requestComparisonText(signal: RequestSignal, comparison: RequestComparison): string {
  const { route = 'all routes', slowerThanMs, ignoresNotFound, canary, others, past } = comparison;
  const text = ({ affected, total }: RequestRatio): string => `${affected} of ${total}`;
  const outcome = slowerThanMs === undefined ? outcomes[signal] : `took over ${slowerThanMs} ms`;
  const baseline = others ? `, ${text(others)} elsewhere` : past ? `, ${text(past)} before the change` : '';
  return `${route}: ${text(canary)} ${outcome}${ignoresNotFound ? ' other than 404' : ''} on the canary${baseline}`;
}
