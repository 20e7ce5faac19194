import { type Actor } from '@conclave/config-model';
import { type ActivityEntry } from './activity.js';
import { type ApprovalRequest } from './approval.js';
import { type FleetEvent } from './fleet.js';
import { type NumberedRelease } from './instance.js';
import { type EffectiveChange, type Int64 } from './namespace.js';
import { type Rollout } from './rollout.js';
import { type JobEvent } from './scheduled-jobs.js';
import { type EffectiveConfig } from './sharing.js';
import { type AfterVerdict, type VerdictState } from './verdict.js';

/** Times are milliseconds since the Unix epoch. */
export interface TimelineQuery {
  /** Only rows from `since` on and before `until`. */
  readonly since?: number;
  readonly until?: number;
  /** The `id` of the previous page's last row. */
  readonly before?: string;
  /** Default 20, at most 100. */
  readonly limit?: number;
  /** `releases` lists only releases, rollouts and requests. `notable` leaves new builds and token events out of an environment's timeline. */
  readonly only?: 'releases' | 'notable';
}

interface TimelinePosition {
  /** Rows sort by it. */
  readonly id: string;
  readonly at: number;
}

/** A release that concerns an app, together with its request, approval and rollout. */
export interface TimelineRelease extends TimelinePosition {
  readonly kind: 'release';
  /** The released namespaces that the app owns or uses. Empty for a private base that you cannot view. */
  readonly releases: readonly (NumberedRelease & {
    readonly isCurrent: boolean;
    /** Set for a current release that has undone the previous one, so that a rollback without `to` cannot undo it. */
    readonly isUndo?: true;
    /** For a rollback: the release that it restored. */
    readonly restores?: Int64;
  })[];
  /** Set when only namespaces of other apps were released. */
  readonly isInherited?: true;
  /** The first changes of each of the app's namespaces, after inheritance. */
  readonly effective: readonly EffectiveChange[];
  readonly changeCount: number;
  /** Absent for a private base that you cannot view. */
  readonly by?: Actor;
  /** The comment and the fields below are absent unless you are a viewer of a released namespace. */
  readonly comment?: string;
  readonly approval?: {
    readonly id: string;
    readonly by: string;
    /** Absent in releases stored by earlier versions. */
    readonly requestedBy?: string;
  };
  /** For a release with a policy. */
  readonly verdict?: VerdictState;
  readonly afterVerdict?: AfterVerdict;
  /** The rollout that it completed. */
  readonly rollout?: { readonly id: string; readonly startedAt: number };
  /** For a restore: the time to which it returned. */
  readonly restoredTo?: number;
  /** For an emergency restore: its id. */
  readonly emergency?: string;
}

/** A rollout that is active or was aborted. A completed one is part of its release. */
export interface TimelineRollout extends TimelinePosition {
  readonly kind: 'rollout';
  /** The namespaces that the app owns or uses. `paths` is empty for one of which you are not a viewer. */
  readonly documents: readonly {
    readonly app: string;
    readonly namespace: string;
    readonly paths: readonly string[];
  }[];
  readonly startedAt: number;
  /** Set when it was aborted. */
  readonly endedAt?: number;
  /** Absent for another team's rollout of a base. */
  readonly rollout?: Rollout;
}

/** A request for approval that has not been applied. */
export interface TimelineRequest extends TimelinePosition {
  readonly kind: 'request';
  readonly request: ApprovalRequest;
}

export interface TimelineFleet extends TimelinePosition {
  readonly kind: 'fleet';
  /** Set in the timeline of an environment. */
  readonly app?: string;
  readonly event: FleetEvent;
}

/** Jobs in the app's own scope. */
export interface TimelineJobs extends TimelinePosition {
  readonly kind: 'jobs';
  readonly event: JobEvent;
}

/** An audited action that no other row covers. An app's timeline has those on its trials, locks, elections and jobs. */
export interface TimelineAction extends TimelinePosition {
  readonly kind: 'action';
  readonly entry: ActivityEntry;
}

/** Later versions may add kinds. */
export type TimelineRow =
  | TimelineRelease
  | TimelineRollout
  | TimelineRequest
  | TimelineFleet
  | TimelineJobs
  | TimelineAction;

export interface Timeline {
  /** Newest first. */
  readonly rows: readonly TimelineRow[];
  readonly hasMore: boolean;
  /** Set when releases from before this time are no longer retained. */
  readonly retainedSince?: number;
}

/** An earlier release of a namespace, merged over the releases that its bases had then. */
export interface PastConfig extends Omit<EffectiveConfig, 'effective'> {
  readonly release: Int64;
  readonly releasedAt: number;
  /** The release's own text, without inherited values. */
  readonly ownContent: string;
  /** As in `NamespaceState`: the texts are not masked, so mask these values when you show them. */
  readonly secretPaths?: readonly string[];
}
