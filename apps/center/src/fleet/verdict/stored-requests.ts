import {
  type NamedWorkCount,
  type RequestComparison,
  type RequestRatio,
  type RequestSignal,
  type RolloutReasonCode,
} from '@conclave/center-api';
import { type PassedChecks, type RequestCounts, type RouteCounts } from '@conclave/config-model';

/** An instance's work before it got a change. Rows stored by 0.4.0 have only `routes`. */
export interface StoredPast {
  readonly app: string;
  readonly instance: string;
  readonly build?: string | undefined;
  /** The entries of a tally. */
  readonly routes: readonly RouteCounts[];
  /** The time that they cover. */
  readonly ms?: number | undefined;
  /** The failures of the last 15 s: for each kind and each call, and for the other names that had any. */
  readonly latest?: readonly (readonly [name: string, failed: RequestRatio])[] | undefined;
  /** Set when its work was failing in that time. */
  readonly isFailing?: true | undefined;
}

export interface StoredPoint {
  readonly at: number;
  readonly canaries: RequestCounts;
  readonly others: RequestCounts;
}

export interface AppPoints {
  readonly app: string;
  readonly points: readonly StoredPoint[];
  /** The work after a rollback, which belongs to no sum. */
  readonly laterPoints?: readonly StoredPoint[] | undefined;
  readonly before?: RequestCounts | undefined;
  /** The sum of each kind, and the names that have failed most. */
  readonly work?: readonly NamedWorkCount[] | undefined;
  readonly checks?: PassedChecks | undefined;
}

export interface StoredFinding extends RequestComparison {
  readonly signal: RequestSignal;
  /** Set when nothing shows that the change has caused it. */
  readonly doubt?: 'no-past' | 'already-failing' | undefined;
  /** Set when the release has changed the address of these calls, and has turned them from working to failing. */
  readonly isBrokenAddress?: true | undefined;
}

/** What the row of a rollout or a verdict keeps about work. */
export interface StoredRequests {
  readonly pasts?: readonly StoredPast[] | undefined;
  /** For a direct release: the calls in the baselines whose address it has changed, such as `call PAYMENT_URL`. */
  readonly changedCalls?: readonly string[] | undefined;
  readonly apps?: readonly AppPoints[];
  readonly findings?: readonly StoredFinding[];
  /** The pauses that a user has resumed. */
  readonly accepted?: readonly RolloutReasonCode[];
}
