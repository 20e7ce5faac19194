import {
  type ConfigRole,
  type Preflight,
  type ReleasePolicy,
  type RestoreTarget,
  type RolloutPlan,
  type Scope,
} from '@conclave/center-api';
import { type ConclaveClient } from '@conclave/client';
import {
  type Actor,
  currentKey,
  type CurrentRow,
  decodeCurrent,
  decodeGray,
  type DocumentHead,
  encodeSegment,
  formatRef,
  type NamespaceRef,
  parseKey,
  type ReleaseApproval,
} from '@conclave/config-model';
import { type Dependent, dependentsOf, type ReleasedRow } from '../../platform/namespace/dependents.js';
import { type RoleHolder } from '../../platform/namespace/sharing.js';
import { type PreflightRequest } from './preflight-request.js';
import { ReadSet } from './read-set.js';
import { type DocumentToRelease } from './release-request.js';

/** A principal, or `conclave dev`. */
export interface Releaser extends RoleHolder {
  readonly actor: Actor;
  /** @throws CenterError `forbidden` */
  check(role: ConfigRole, scopes: readonly Scope[]): void;
}

export interface Promotion {
  readonly approval?: ReleaseApproval;
  /** True when it skips steps or adds overrides, which the approval does not cover. */
  readonly exceedsPlan: boolean;
  /** The revisions of the other current releases with which the canaries have baked, by key. */
  readonly bakedWith?: ReadonlyMap<string, bigint> | undefined;
}

export interface ProposedRestore {
  readonly target: RestoreTarget;
  /** The revisions of the current releases from which it was planned, by key. */
  readonly basis: ReadonlyMap<string, bigint>;
  /** Set once the restore has met the rules of the emergency path. */
  readonly emergency?: string | undefined;
}

/** Documents of one environment that a caller wants instances to apply. */
export interface Proposal {
  /** `promotion` releases the unchanged content of a `rollout`, which was approved at its start. */
  readonly kind: 'release' | 'rollback' | 'trial' | 'rollout' | 'promotion' | 'restore';
  /** For a rollout and its promotion. */
  readonly plan?: Required<RolloutPlan>;
  readonly promotion?: Promotion;
  readonly restore?: ProposedRestore;
  /** For a trial. */
  readonly target?: { readonly app: string; readonly instance: string };
  /** True for a rollback that undoes the latest release, and is no redo. */
  readonly isUndo?: boolean;
  /** True for an undo of all that is left of a release. */
  readonly isFirstUndo?: boolean;
  /** For the approver. */
  readonly comment?: string;
  readonly caller: Releaser;
  readonly env: string;
  readonly documents: readonly DocumentToRelease[];
  /** A trial skips preflight. */
  readonly preflight?: PreflightRequest;
  /** The reason for releasing secrets whose key running instances have not reported. */
  readonly allowMissingKeys?: string | undefined;
  /** Confirms the changes of other authors. */
  readonly includeOthers?: boolean | undefined;
  readonly policy?: ReleasePolicy | undefined;
  /** The reason for bypassing the environment's automatic rollback. */
  readonly skipRollback?: string | undefined;
  /** The reason why a rollout may fail requests. */
  readonly expectErrors?: string | undefined;
}

/**
 * Validates a candidate, and rejects with a CenterError to stop it. A check also runs for dry runs, and again for
 * each retry. It reads the store through `candidate.reads`, so that the commit fails if those rows change.
 */
export type ReleaseCheck = (candidate: Candidate) => Promise<void>;

/** The environment as it would be after a proposal. Rows are read on demand. */
export class Candidate {
  readonly reads: ReadSet;
  /** Set by the preflight check, for the approver. */
  preflight: Preflight | undefined;
  private readonly proposed: ReadonlyMap<string, DocumentToRelease>;
  private released: Promise<readonly ReleasedRow[]> | undefined;

  private constructor(
    client: Pick<ConclaveClient, 'kv'>,
    readonly proposal: Proposal,
    private readonly previous: ReadonlyMap<string, CurrentRow | undefined>,
  ) {
    this.reads = new ReadSet(client);
    this.proposed = new Map(proposal.documents.map((document) => [formatRef(document.id), document]));
  }

  static async resolve(client: Pick<ConclaveClient, 'kv'>, proposal: Proposal): Promise<Candidate> {
    // These rows are not in the read set, because every commit compares them with `seenCurrent`.
    const previous = proposal.documents.map(async ({ id }) => {
      const entry = await client.kv.get(currentKey(id));
      return [formatRef(id), entry === null ? undefined : decodeCurrent(entry.text)] as const;
    });
    return new Candidate(client, proposal, new Map(await Promise.all(previous)));
  }

  /** The release that a proposed document replaces. */
  before({ id }: DocumentToRelease): CurrentRow | undefined {
    return this.previous.get(formatRef(id));
  }

  /** The proposed document of a namespace, or else its current release. */
  async after(ref: NamespaceRef): Promise<Pick<DocumentHead, 'format' | 'extends' | 'content'> | undefined> {
    const proposed = this.proposed.get(formatRef(ref));
    if (proposed !== undefined) return proposed;
    const entry = await this.reads.get(currentKey({ ...ref, env: this.proposal.env }));
    return entry === null ? undefined : decodeCurrent(entry.text);
  }

  /**
   * The releases that extend a proposed document and stay in effect. This reads the whole environment, and any
   * concurrent release in it causes a retry, so call it only when needed.
   */
  async dependents({ id }: DocumentToRelease): Promise<readonly Dependent[]> {
    this.released ??= this.readReleased();
    return dependentsOf(await this.released, id);
  }

  private async readReleased(): Promise<readonly ReleasedRow[]> {
    const entries = await this.reads.range(`/conclave/config/${encodeSegment(this.proposal.env, 'env')}/`);
    return entries
      .flatMap(({ key, text }) => releasedRow(key, text) ?? [])
      .filter(({ key, row }) => {
        const isReplaceable = key.kind === 'current' || ('trial' in row && row.trial !== undefined);
        return !isReplaceable || !this.proposed.has(formatRef(key.id));
      });
  }
}

/** An unreadable row of another namespace must not block this release. */
function releasedRow(storedKey: string, text: string): ReleasedRow | undefined {
  try {
    const key = parseKey(storedKey);
    if (key?.kind === 'current') return { key, row: decodeCurrent(text) };
    return key?.kind === 'gray' ? { key, row: decodeGray(text, key.rule) } : undefined;
  } catch {
    return undefined;
  }
}
