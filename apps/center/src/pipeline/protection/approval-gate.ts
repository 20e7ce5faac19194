import { CenterError } from '@conclave/center-api';
import { compare, op, type Revision } from '@conclave/client';
import { decodeRelease, releaseKey } from '@conclave/config-model';
import { Injectable } from '@nestjs/common';
import { audited } from '../../platform/audit-log/audit-entry.js';
import { CenterClock, StoreClient } from '../../platform/runtime/runtime.js';
import { StoreWriter } from '../../platform/store/store-writer.js';
import { type Candidate, type Proposal } from '../publishing/candidate.js';
import { type Clearance } from '../publishing/release-request.js';
import { isUnapproved, noLogin, protectionKey } from './protections.js';
import {
  decodeRequest,
  encodeRequest,
  requestEvent,
  requestId,
  requestKey,
  requestLifetimeMs,
  type RequestRow,
} from './request-row.js';

type Change = Pick<RequestRow, 'env' | 'kind' | 'plan' | 'target'>;

const prunedMax = 50;

/**
 * The pipeline step of protected environments. It reads through the candidate, so the commit fails if protection
 * begins, or the approval is used or revoked, in between.
 */
@Injectable()
export class ApprovalGate {
  constructor(
    private readonly client: StoreClient,
    private readonly clock: CenterClock,
    private readonly writer: StoreWriter,
  ) {}

  /** @throws CenterError `forbidden` (rejects), after it has stored a request for a change that has none. */
  async clear(candidate: Candidate): Promise<Clearance> {
    const { proposal, reads } = candidate;
    const { env, kind, plan, target, caller, documents } = proposal;
    const protection = await reads.get(protectionKey(env));
    if (protection === null) return { operations: [] };
    if (kind === 'promotion') return promotionClearance(proposal);
    if (!caller.actor.verified) throw noLogin(env);
    if (proposal.isUndo === true) return this.undoClearance(proposal, protection.createRevision);
    const change = { env, kind, plan, target };
    const id = await requestId(reads, change, documents);
    const key = requestKey({ env, id });
    const entry = await reads.get(key);
    const row = decodeRequest(entry?.text, this.clock.wall());
    if (row?.state === 'approved') {
      return {
        operations: [op.put(key, encodeRequest({ ...row, state: 'used' }))],
        approval: { request: id, by: row.decided?.by.name },
        comment: row.requested.comment,
      };
    }
    if (row?.state === 'pending' || row?.state === 'rejected') throw approvalRequired(row);
    const created = this.rowOf(proposal, change, id);
    await this.store(created, entry?.modRevision ?? 0n);
    throw approvalRequired(created);
  }

  /** An undo is never blocked. If it restores an unapproved release, it is flagged like that one. */
  private async undoClearance({ documents }: Proposal, since: Revision): Promise<Clearance> {
    for (const { id, restores = 0n } of documents) {
      const entry = await this.client.kv.get(releaseKey(id, restores));
      if (entry === null || isUnapproved(entry, decodeRelease(entry.text), since)) return { operations: [] };
    }
    return { operations: [], approval: {} };
  }

  private rowOf(
    { caller, documents, comment = '', preflight, allowMissingKeys }: Proposal,
    change: Change,
    id: string,
  ): RequestRow {
    const at = this.clock.wall();
    const { block, override, acknowledge } = typeof preflight === 'object' ? preflight : {};
    return {
      ...change,
      id,
      state: 'pending',
      documents: documents.map(({ id: { app, namespace }, restores, without }) => ({
        app,
        namespace,
        restores: restores?.toString(),
        without,
      })),
      preflight: { block, override, acknowledge },
      allowMissingKeys,
      editors: [...new Set(documents.flatMap(({ editors = [] }) => editors))],
      requested: { by: caller.actor, at, comment },
      expiresAt: at + requestLifetimeMs,
    };
  }

  /** A failed comparison means that a concurrent attempt has stored the same request. */
  private async store(row: RequestRow, seen: Revision): Promise<void> {
    const { kv } = this.client;
    const { by, at, comment } = row.requested;
    const key = requestKey(row);
    const { entries } = await kv.range(requestKey({ env: row.env, id: '' }), { prefix: true });
    const expired = entries
      .filter((entry) => entry.key !== key && decodeRequest(entry.text, at) === undefined)
      .slice(0, prunedMax);
    await this.writer.commit(
      [compare.modRevision(key).equals(seen)],
      [op.put(key, encodeRequest(row)), audited(by, requestEvent(row, 'approval-requested', comment))],
    );
    if (expired.length === 0) return;
    await this.writer.commit(
      [...expired.map((entry) => compare.modRevision(entry.key).equals(entry.modRevision))],
      [...expired.map((entry) => op.delete(entry.key))],
    );
  }
}

/** The approval covered the plan, so only its approver can skip steps. */
function promotionClearance({ env, caller, promotion }: Proposal): Clearance {
  const approval = promotion?.approval;
  if (promotion?.skipsSteps === true && caller.actor.name !== approval?.by) {
    const message =
      `'${env}' is protected, so only the user who approved this rollout can skip its remaining steps; ` +
      'nothing was changed; let it continue, or abort it and request a release';
    throw new CenterError({ code: 'forbidden', message });
  }
  return { operations: [], approval };
}

function approvalRequired({ env, id, kind, state, decided }: RequestRow): CenterError {
  const why = decided?.comment ? ` (${decided.comment})` : '';
  const message =
    state === 'rejected'
      ? `${decided?.by.name} rejected this ${kind} in request ${id}${why}; nothing was changed; ` +
        'change the content, or withdraw the request and retry'
      : `'${env}' is protected, and this ${kind} awaits approval as request ${id}; nothing was changed; ` +
        'retry after another releaser has approved it';
  return new CenterError({ code: 'forbidden', reason: 'approval-required', approval: id, message });
}
