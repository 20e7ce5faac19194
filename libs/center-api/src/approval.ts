import { type Actor, type NamespaceRef, refText } from '@conclave/config-model';
import { type ChangedSetting } from './draft-changes.js';
import { type NumberedRelease } from './instance.js';
import { type ChangedValue, type EffectiveChange, type Int64, type Reach } from './namespace.js';
import { type Preflight, type PreflightOptions } from './preflight.js';
import { type EmergencyRestore, type RestoreNotes, type RestoreTarget } from './restore.js';
import { type RollbackSecrets } from './release.js';
import { type RolloutInstance, type RolloutPlan } from './rollout.js';
import { type ReleasePolicy } from './verdict.js';

/** Whether changes in an environment need a second user's approval. */
export interface Protection {
  readonly env: string;
  readonly isProtected: boolean;
  /** Set when one releaser may restore an earlier state without approval. */
  readonly allowsEmergency?: true;
}

/**
 * `outdated`: a draft, a current release or an extended namespace has changed since the request. `used`: the
 * approved change was applied.
 */
export type ApprovalState = 'pending' | 'approved' | 'rejected' | 'withdrawn' | 'used' | 'outdated';

export interface ApprovalDocument {
  readonly app: string;
  readonly namespace: string;
  /** For a rollback: the release to restore. */
  readonly restores?: Int64;
  /** For a rollback to a release with other secrets: the requester's choice. */
  readonly secrets?: RollbackSecrets;
  /** Changed paths that stay in the draft. */
  readonly without?: readonly string[];
}

/** One user's step in a request. */
export interface ApprovalStep {
  readonly by: Actor;
  /** Milliseconds since the Unix epoch. */
  readonly at: number;
  readonly comment: string;
}

/** An approval, a rejection or a withdrawal. */
export interface ApprovalDecision extends ApprovalStep {
  readonly state: 'approved' | 'rejected' | 'withdrawn';
}

/** Requesting the same change again, after a withdrawal or after it was applied, begins the request's next attempt. */
export interface ApprovalAttempt {
  /** The first attempt is 1. */
  readonly number: number;
  readonly requested: ApprovalStep;
  /** Oldest first. */
  readonly decisions: readonly ApprovalDecision[];
  /** Set when the approved change was applied, such as by a rollout that was then aborted. */
  readonly isApplied?: true;
}

/** A rejection of a request's documents, which may have been part of another request. */
export interface EarlierRejection extends ApprovalStep {
  readonly request: string;
  readonly kind: ApprovalRequest['kind'];
}

/** A change in a protected environment. Attempting the change creates the request. */
export interface ApprovalRequest {
  readonly env: string;
  /** A hash of everything that the approval covers, so an id never means other content. */
  readonly id: string;
  readonly kind: 'release' | 'rollback' | 'trial' | 'rollout' | 'restore';
  readonly state: ApprovalState;
  readonly documents: readonly ApprovalDocument[];
  /** The other namespaces that its documents extend. Only an open request in a list has them. */
  readonly bases?: readonly NamespaceRef[];
  /** For a rollout. */
  readonly plan?: Required<RolloutPlan>;
  /** For a restore. */
  readonly restore?: RestoreTarget;
  /** For a trial. */
  readonly target?: RolloutInstance;
  /** The requester's preflight options, including the reason for an override. */
  readonly preflight?: PreflightOptions;
  /** The requester's reason for releasing secrets whose key instances have not reported. */
  readonly allowMissingKeys?: string;
  /** The requester's reason for bypassing the environment's automatic rollback. */
  readonly skipRollback?: string;
  /** The requester's reason why the change may fail work. */
  readonly expectErrors?: string;
  /** The release policy. Applying the change with another one cannot remove its rollback, or shorten its bake or timeout. */
  readonly policy?: ReleasePolicy;
  /** Set when the release includes changes from an aborted rollout. */
  readonly includeAborted?: true;
  /** In lists, for a rejected request: set while its drafts still have the rejected content. */
  readonly isStillDrafted?: true;
  /** The users who edited the drafts, and the CI logins that triggered a pipeline's edits. They cannot approve. */
  readonly editors: readonly string[];
  readonly requested: ApprovalStep;
  /** The latest approval, rejection or withdrawal of the current attempt. */
  readonly decided?: ApprovalStep;
  /** The decisions of the current attempt that no longer apply, oldest first. */
  readonly earlierDecisions?: readonly ApprovalDecision[];
  /** The last 20 attempts before the current one, oldest first. */
  readonly earlierAttempts?: readonly ApprovalAttempt[];
  /** Milliseconds since the Unix epoch. */
  readonly expiresAt: number;
}

/** What a request changes in one namespace. Secret values are left out. */
export interface ApprovalDiff {
  readonly app: string;
  readonly namespace: string;
  readonly changes: readonly ChangedValue[];
  readonly settings: readonly ChangedSetting[];
  /** The number of instances that use the namespace now. */
  readonly instances: number;
}

/** What has happened to a namespace of a request, or to a base. `discarded` includes a draft that a rollout has taken. */
export interface OutdatedCause extends NamespaceRef {
  readonly change: 'edited' | 'discarded' | 'released';
  /** The user who last saved an edited draft. */
  readonly by?: string;
}

export interface ApprovalReview extends ApprovalRequest {
  /** For an outdated request, as far as the causes are known. */
  readonly outdatedBy?: readonly OutdatedCause[];
  /** For an open request: the rejections of the same documents, under any kind of request, oldest first. */
  readonly rejections?: readonly EarlierRejection[];
  /** For an applied request: its releases, as far as they are retained. `diffs` then has their changes. */
  readonly releases?: readonly NumberedRelease[];
  /** Empty once the drafts or releases differ from what was requested, unless the request has `releases`. */
  readonly diffs: readonly ApprovalDiff[];
  /** For each affected namespace that you can view. */
  readonly effective?: readonly EffectiveChange[];
  /** Set when other namespaces extend the changed ones, or other apps read them. */
  readonly reach?: Reach;
  /** The result of preflight when the change was requested, with the messages that you and the requester can view. */
  readonly preflightResult?: Preflight;
  /** Why you cannot approve, whatever your roles. It includes your linked accounts. */
  readonly cannotApprove?: 'requested' | 'edited' | 'pipeline';
  /** For a restore, if you can view the whole app. */
  readonly restoreNotes?: RestoreNotes;
}

/** A current release that bypassed approval, such as through a direct write to the store. */
export interface UnapprovedRelease {
  readonly app: string;
  readonly namespace: string;
  readonly release: Int64;
}

export interface Approvals extends Protection {
  /** The requests of the last 7 days, at most 200, whose namespaces you can all view, newest first. */
  readonly requests: readonly ApprovalRequest[];
  readonly unapproved: readonly UnapprovedRelease[];
  /** The emergency restores that await a review, also after protection has ended. Absent when there are none. */
  readonly emergencies?: readonly EmergencyRestore[];
}

export interface DecideApproval {
  readonly comment?: string;
}

/** All retained attempts of a request, with the current one last. */
export function attemptsOf(request: ApprovalRequest): readonly ApprovalAttempt[] {
  const { state, requested, earlierAttempts = [] } = request;
  const number = (earlierAttempts.at(-1)?.number ?? 0) + 1;
  return [
    ...earlierAttempts,
    { number, requested, decisions: decisionsOf(request), ...(state === 'used' && { isApplied: true }) },
  ];
}

/** The decisions of a request's current attempt, oldest first. */
export function decisionsOf({
  state,
  decided,
  earlierDecisions = [],
}: ApprovalRequest): readonly ApprovalDecision[] {
  if (decided === undefined) return earlierDecisions;
  // Of the decided requests, only an approved one is applied or becomes outdated.
  return [
    ...earlierDecisions,
    { ...decided, state: state === 'rejected' || state === 'withdrawn' ? state : 'approved' },
  ];
}

/** True for an open request that an edit of this draft makes outdated. A rollback or restore takes no draft. */
export function takesDraft({ kind, state, documents }: ApprovalRequest, draft: NamespaceRef): boolean {
  return (
    (state === 'pending' || state === 'approved') &&
    kind !== 'rollback' &&
    kind !== 'restore' &&
    documents.some(({ app, namespace }) => app === draft.app && namespace === draft.namespace)
  );
}

/** The bases of an open request whose release makes it outdated. */
export function basesAmong(
  { bases = [] }: ApprovalRequest,
  released: readonly NamespaceRef[],
): readonly NamespaceRef[] {
  return bases.filter((base) => released.some((each) => refText(each) === refText(base)));
}

/** What an approval covers in addition to the documents. */
export type ApprovalTerms = Pick<
  ApprovalRequest,
  'kind' | 'plan' | 'target' | 'preflight' | 'allowMissingKeys' | 'skipRollback' | 'expectErrors'
>;

/** The values that a request's ID binds. An attempt uses the request only if they are equal. */
export function boundTerms(terms: ApprovalTerms): {
  readonly change: readonly unknown[];
  readonly overrides: string | undefined;
} {
  return { change: [terms.kind, terms.plan, terms.target], overrides: overridesOf(terms) };
}

export function hasTerms(request: ApprovalRequest, terms: ApprovalTerms): boolean {
  return JSON.stringify(boundTerms(request)) === JSON.stringify(boundTerms(terms));
}

/** A string that is equal for equal overrides; undefined when there are none. */
export function overridesOf({
  preflight,
  allowMissingKeys,
  skipRollback,
  expectErrors,
}: Omit<ApprovalTerms, 'kind' | 'plan' | 'target'>): string | undefined {
  const { override = '', acknowledge = [] } = preflight ?? {};
  const parts = [override, allowMissingKeys?.trim() ?? '', ...[...new Set(acknowledge)].sort()];
  // The strings of requests without these must not change, because their IDs are stored.
  if (expectErrors !== undefined) return JSON.stringify([parts, { expectErrors, skipRollback }]);
  if (skipRollback !== undefined) return JSON.stringify([parts, skipRollback]);
  return parts.every((part) => part === '') ? undefined : JSON.stringify(parts);
}
