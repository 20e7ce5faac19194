import { type ReleasePolicy, type RollbackSecrets } from '@conclave/center-api';
import { type Comparison } from '@conclave/client';
import {
  type Actor,
  type ChangeNotes,
  type DocumentFormat,
  type DraftRow,
  type NamespaceId,
  type NamespaceRef,
  type ReleaseApproval,
  type ReleaseRow,
} from '@conclave/config-model';
import { type Write } from '../../platform/store/store-writer.js';

/** A document to put in force. */
export interface DocumentToRelease {
  readonly id: NamespaceId;
  readonly format: DocumentFormat;
  readonly content: string;
  readonly extends: readonly NamespaceRef[];
  /** The revision of the row in force that the author saw; 0n when there was none. */
  readonly seenCurrent: bigint;
  /** The draft of the document. Without this field the draft is not changed. */
  readonly draft?: {
    /** The revision of the draft that the author saw; 0n when there was none. */
    readonly seen: bigint;
    /**
     * The changes that this release leaves out. They remain as a draft that begins from the new release;
     * undefined when nothing is left out.
     */
    readonly rest: DraftRow | undefined;
  };
  readonly changes?: ChangeNotes;
  /** For a rollback: the release whose content is restored. */
  readonly restores?: bigint;
  /** For a rollback: the caller's choice, if it has an effect. An approval binds it. */
  readonly secrets?: RollbackSecrets;
  readonly restore?: ReleaseRow['restore'];
  /** For a restore: the content before values are encrypted again, which differs each time. An approval binds it. */
  readonly plannedContent?: string;
  /** For a draft: the names of its editors, and the changed paths that were left out. */
  readonly editors?: readonly string[];
  readonly without?: readonly string[];
  /** Set when the caller has named the revision of the draft, and so has seen all of its changes. */
  readonly isReviewed?: true;
  /** Set when it contains changes that an aborted rollout has returned to the draft. */
  readonly includesAborted?: true;
}

/** What the approval gate adds to a commit. */
export interface Clearance {
  /** They mark the approval as used. */
  readonly operations: readonly Write[];
  readonly approval?: ReleaseApproval;
  /** The comment of the approved request, for a release that has none of its own. */
  readonly comment?: string;
  /** The policy of the approved request, which completes that of the release. */
  readonly policy?: ReleasePolicy | undefined;
  /** The apps that the approved request acknowledges, including those that the caller cannot name. */
  readonly acknowledged?: readonly string[] | undefined;
}

/** The pipeline's part of a commit. */
export interface Admission extends Clearance {
  readonly conditions: readonly Comparison[];
}

export interface ReleaseRequest {
  /** The documents, all of one environment. */
  readonly documents: readonly DocumentToRelease[];
  readonly by: Actor;
  readonly comment: string;
  /** The name of the action in the audit; default: `released`. */
  readonly action?: 'released' | 'rolled-back';
  /** The number of instances that use the documents; default: a few. */
  readonly instances?: number;
  /** Further parts of the release's transaction, given the new release numbers. */
  readonly also?: (numbers: Released['numbers'], clearance: Clearance) => CommitPart | Promise<CommitPart>;
}

export interface CommitPart {
  readonly conditions: readonly Comparison[];
  readonly operations: readonly Write[];
}

/** The result of a release. */
export interface Released {
  readonly revision: bigint;
  /** Milliseconds since the Unix epoch. */
  readonly at: number;
  /** The release numbers by `app/namespace`. */
  readonly numbers: ReadonlyMap<string, bigint>;
}

/** A document or draft that has changed since the author saw it, so that nothing was released. */
export interface Moved {
  readonly id: NamespaceId;
  readonly what: 'current' | 'draft';
}

/** Another user has released or edited in the meantime. Nothing was written. */
export class ReleaseConflictError extends Error {
  override readonly name = 'ReleaseConflictError';

  constructor(readonly moved: readonly Moved[]) {
    const names = moved.map(
      ({ id, what }) => `${id.app}/${id.namespace} (${what === 'current' ? 'released' : 'edited'})`,
    );
    super(
      `nothing was released: ${names.join(', ') || 'a namespace'} changed after you reviewed it; review it again`,
    );
  }
}

/** For `.catch` in an attempt that plans the release again. */
export function replanOnConflict(error: unknown): undefined {
  if (!(error instanceof ReleaseConflictError)) throw error;
}

/** No store would accept the release. Nothing was written. */
export class ReleaseRefusedError extends Error {
  override readonly name = 'ReleaseRefusedError';
}

/** A row that no author reviews has changed during a check. The pipeline validates the proposal again. */
export class StaleCheckError extends ReleaseConflictError {
  constructor() {
    super([]);
  }
}
