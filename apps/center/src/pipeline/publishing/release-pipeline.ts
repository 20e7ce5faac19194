import { type ConfigRole } from '@conclave/center-api';
import { type ConclaveClient } from '@conclave/client';
import { type NamespaceRef } from '@conclave/config-model';
import { comparisonsMax } from '../../platform/store/transaction.js';
import { Candidate, type Proposal, type ReleaseCheck, type Releaser } from './candidate.js';
import { extendsChecks } from './extends-checks.js';
import { checkNamespaceList, Publisher, type PublisherOptions } from './publisher.js';
import {
  type Admission,
  type Clearance,
  ReleaseConflictError,
  type Released,
  type ReleaseRequest,
  StaleCheckError,
} from './release-request.js';

export interface PipelineOptions extends PublisherOptions {
  /** Runs between validation and the preparations, but not for a dry run. */
  readonly gate?: (candidate: Candidate) => Promise<Clearance>;
  /** True when the gate turns an editor's proposal into a request. */
  readonly takesRequests?: (env: string) => Promise<boolean>;
  /** Run after validation and before the commit, but not for a dry run. They must be idempotent. */
  readonly preparations?: readonly ((candidate: Candidate, clearance: Clearance) => Promise<void>)[];
  /** Run after the checks that every release has. */
  readonly checks?: readonly ReleaseCheck[];
}

/** The checks of every release, including those of `conclave dev`, in order. */
const standardChecks: readonly ReleaseCheck[] = [checkBasis, ...extendsChecks];

/** A commit compares up to three rows per document by itself. */
const comparisonsPerDocument = 3;

/** The path of every release, rollback and trial: authorize, resolve, validate, approve, prepare, commit. */
export class ReleasePipeline {
  private readonly publisher: Publisher;

  constructor(
    private readonly client: Pick<ConclaveClient, 'kv' | 'leases'>,
    private readonly options: PipelineOptions,
  ) {
    this.publisher = new Publisher(client, options);
  }

  /**
   * The first step, which needs only names. Call it before you read drafts.
   *
   * @throws CenterError `forbidden`; ReleaseRefusedError for too many namespaces.
   */
  authorize(caller: Releaser, env: string, refs: readonly NamespaceRef[]): void {
    caller.check(
      'releaser',
      refs.map(({ app, namespace }) => ({ env, app, namespace })),
    );
    checkNamespaceList(refs);
  }

  /** Like {@link authorize}, but in a protected environment an editor gets as far as the request for approval. */
  async authorizeRequest(caller: Releaser, env: string, refs: readonly NamespaceRef[]): Promise<void> {
    const has = (role: ConfigRole): boolean =>
      refs.every(({ app, namespace }) => caller.may(role, { env, app, namespace }));
    if (!has('releaser') && has('editor') && (await this.options.takesRequests?.(env)) === true)
      checkNamespaceList(refs);
    else this.authorize(caller, env, refs);
  }

  /** All steps that write nothing, which is a dry run. */
  async validate(proposal: Proposal): Promise<Candidate> {
    const { kind, caller, env, documents } = proposal;
    const ids = documents.map(({ id }) => id);
    if (kind === 'release' || kind === 'rollout' || kind === 'restore')
      await this.authorizeRequest(caller, env, ids);
    else this.authorize(caller, env, ids);
    return this.publisher.writer.retry('the keys', () => this.check(proposal));
  }

  /**
   * All steps before the commit, for a caller that writes other rows than current releases. Its transaction must
   * contain the returned conditions and operations, and compare each document's `seenCurrent`.
   */
  async admit(proposal: Proposal): Promise<Admission> {
    const candidate = await this.validate(proposal);
    const clearance = (await this.options.gate?.(candidate)) ?? { operations: [] };
    for (const prepare of this.options.preparations ?? []) await prepare(candidate, clearance);
    const limit = comparisonsMax - comparisonsPerDocument * proposal.documents.length;
    return { ...clearance, conditions: candidate.reads.conditions(limit) };
  }

  /** Makes the documents current. @throws the errors of the checks and of {@link Publisher.release} (rejects). */
  release(
    proposal: Proposal,
    about: Pick<ReleaseRequest, 'comment' | 'instances' | 'also'>,
  ): Promise<Released> {
    const { kind, caller, documents } = proposal;
    const action = kind === 'rollback' || kind === 'restore' ? 'rolled-back' : 'released';
    return this.publisher.release({ ...about, documents, by: caller.actor, action }, () =>
      this.admit({ ...proposal, comment: about.comment }),
    );
  }

  /** Resolves to undefined when a row changed during a check. */
  private async check(proposal: Proposal): Promise<Candidate | undefined> {
    const candidate = await Candidate.resolve(this.client, proposal);
    try {
      for (const check of [...standardChecks, ...(this.options.checks ?? [])]) await check(candidate);
      return candidate;
    } catch (error) {
      if (error instanceof StaleCheckError) return undefined;
      throw error;
    }
  }
}

/** After another release, the health of canaries says nothing about a promotion, and a restore needs other overrides. */
async function checkBasis({ proposal, reads }: Candidate): Promise<void> {
  const rows = [...(proposal.promotion?.bakedWith ?? proposal.restore?.basis ?? [])];
  const isSame = rows.map(
    async ([key, revision]) => ((await reads.get(key))?.modRevision ?? 0n) === revision,
  );
  if ((await Promise.all(isSame)).includes(false)) throw new ReleaseConflictError([]);
}
