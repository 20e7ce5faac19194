import {
  type ApprovalReview,
  type ApprovalStep,
  CenterError,
  type EarlierRejection,
  hiddenApp,
  overridesOf,
  type Preflight,
  type PreflightGroup,
  type ReleasePolicy,
  requestPreflightGroupsMax,
  userKind,
} from '@conclave/center-api';
import { compare, type Entry, op, type Revision } from '@conclave/client';
import { decodeRelease, namesOfActor, type ReleaseApproval, releaseKey } from '@conclave/config-model';
import { Injectable } from '@nestjs/common';
import { Access } from '../../platform/access/access.js';
import { LinkedAccounts } from '../../platform/access/linked-accounts.js';
import { audited } from '../../platform/audit-log/audit-entry.js';
import { CenterClock, StoreClient } from '../../platform/runtime/runtime.js';
import { StoreWriter } from '../../platform/store/store-writer.js';
import { HiddenApps } from '../preflight/hidden-apps.js';
import { namedOptions } from '../preflight/preflight-result.js';
import { type Candidate, type Proposal } from '../publishing/candidate.js';
import { type Clearance } from '../publishing/release-request.js';
import {
  emergencyDenied,
  isUnapproved,
  noLogin,
  protectionKey,
  protectionOf,
  Protections,
} from './protections.js';
import { historyOf, rejectionsOf, withoutDecision } from './request-history.js';
import {
  completedPolicy,
  decodeRequest,
  encodeRequest,
  isOpen,
  namespacesOf,
  requestEvent,
  requestIds,
  requestKey,
  requestLifetimeMs,
  type RequestRow,
  type Terms,
} from './request-row.js';

const prunedMax = 50;
/** For each preflight group in a request. */
const violationsMax = 5;

interface Found {
  readonly id: string;
  readonly row: RequestRow | undefined;
  readonly revision: Revision;
}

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
    private readonly protections: Protections,
    private readonly access: Access,
    private readonly links: LinkedAccounts,
  ) {}

  async isProtected(env: string): Promise<boolean> {
    return (await this.protections.since(env)) !== undefined;
  }

  /** True when a user may skip the rest of a rollout's plan, if their roles allow a promotion. */
  async mayExceedPlan(
    caller: Proposal['caller'],
    env: string,
    approval: ReleaseApproval | undefined,
  ): Promise<boolean> {
    return isApprover(caller, approval) || !(await this.isProtected(env));
  }

  /** Why a user cannot be the second person for a change, whatever their roles. */
  async obstacle(
    user: string,
    { requested, editors }: Pick<RequestRow, 'requested' | 'editors'>,
  ): Promise<ApprovalReview['cannotApprove']> {
    if (userKind(user) === 'pipeline') return 'pipeline';
    if (await this.links.isAmong(user, namesOfActor(requested.by))) return 'requested';
    return (await this.links.isAmong(user, editors)) ? 'edited' : undefined;
  }

  /** The request as it counts now: it is pending again once its approver is no releaser, or is linked to an author. */
  async current(row: RequestRow): Promise<RequestRow> {
    if (row.state !== 'approved' || row.decided === undefined) return row;
    const approver = await this.access.principalNamed(row.decided.by.name, row.decided.at);
    const isValid =
      namespacesOf(row).every((id) => approver.may('releaser', id)) &&
      (await this.obstacle(row.decided.by.name, row)) === undefined;
    return isValid ? row : { ...withoutDecision(row), state: 'pending' };
  }

  /** @throws CenterError `forbidden` (rejects), after it has stored a request for a change that has none. */
  async clear(candidate: Candidate): Promise<Clearance> {
    const { proposal, reads } = candidate;
    const { env, kind, plan, target, caller, documents, allowMissingKeys, restore } = proposal;
    const ids = documents.map(({ id }) => id);
    const protection = await reads.get(protectionKey(env));
    // An editor gets here to create a request, and must never be cleared.
    if (protection === null) caller.check('releaser', ids);
    if (protection === null) return { operations: [] };
    if (kind === 'promotion') return promotionClearance(proposal);
    if (!caller.actor.verified) throw noLogin(env);
    if (restore?.emergency !== undefined) return emergencyClearance(proposal, protection);
    if (proposal.isFirstUndo === true) return this.undoClearance(proposal, protection.createRevision);
    const { block, override, acknowledge } = namedOptions(proposal, candidate.preflight?.groups) ?? {};
    const terms = await this.asRequested(candidate, {
      env,
      kind,
      plan,
      target,
      restore: restore?.target,
      preflight: { block, override, acknowledge },
      allowMissingKeys,
      skipRollback: proposal.skipRollback,
      expectErrors: proposal.expectErrors,
    });
    const { id, row, revision } = await this.find(candidate, terms);
    if (row?.state === 'approved' && ids.every((each) => caller.may('releaser', each))) {
      return {
        operations: [op.put(requestKey(row), encodeRequest({ ...row, state: 'used' }))],
        approval: { request: id, by: row.decided?.by.name, requestedBy: row.requested.by.name },
        comment: row.requested.comment,
        policy: row.policy,
        acknowledged: terms.preflight?.acknowledge,
      };
    }
    if (row !== undefined && isOpen(row)) await this.addRollback(row, revision, proposal.policy);
    if (row?.state === 'approved') throw releaserRequired(row);
    if (row?.state === 'rejected') throw approvalRequired(row);
    const rejection = (await rejectionsOf(this.client, env, documents, this.clock.wall())).at(-1);
    if (row?.state === 'pending') throw approvalRequired(row, rejection);
    const created = { ...this.rowOf(candidate, terms, id), ...historyOf(row) };
    await this.store(created, revision);
    throw approvalRequired(created, rejection);
  }

  /**
   * A request may acknowledge hidden apps that do not block now. A caller who repeats it cannot name them, so
   * `:hidden` takes their names from an open request for the same change.
   */
  private async asRequested({ reads, proposal }: Candidate, terms: Terms): Promise<Terms> {
    const { caller, env, documents, preflight } = proposal;
    if (preflight?.acknowledge?.includes(hiddenApp) !== true) return terms;
    const hidden = new HiddenApps(caller, env);
    const needed = terms.preflight?.acknowledge ?? [];
    const { entries } = await this.client.kv.range(requestKey({ env, id: '' }), { prefix: true });
    const rows = entries.flatMap(({ text }) => decodeRequest(text, this.clock.wall()) ?? []);
    for (const row of ['approved', 'pending'].flatMap((state) =>
      rows.filter((each) => each.state === state),
    )) {
      const { acknowledge = [] } = row.preflight ?? {};
      const isCovered =
        needed.every((app) => acknowledge.includes(app)) &&
        acknowledge.every((app) => needed.includes(app) || hidden.has(app));
      const requested = { ...terms, preflight: { ...terms.preflight, acknowledge } };
      if (isCovered && (await requestIds(reads, requested, documents)).includes(row.id)) return requested;
    }
    return terms;
  }

  private async find({ reads, proposal }: Candidate, terms: Terms): Promise<Found> {
    const ids = await requestIds(reads, terms, proposal.documents);
    const [own, plain] = await Promise.all(
      ids.map(async (id): Promise<Found> => {
        const entry = await reads.get(requestKey({ env: terms.env, id }));
        const row = decodeRequest(entry?.text, this.clock.wall());
        return { id, row: row && (await this.current(row)), revision: entry?.modRevision ?? 0n };
      }),
    );
    const { row } = plain ?? {};
    // A rejection is about the content, so adding an override does not escape it.
    const applies =
      row?.state === 'rejected' ||
      (row !== undefined && isOpen(row) && overridesOf(row) === overridesOf(terms));
    return applies ? plain! : own!;
  }

  /** The first undo is never blocked. If it restores an unapproved release, it is flagged like that one. */
  private async undoClearance({ documents }: Proposal, since: Revision): Promise<Clearance> {
    for (const { id, restores = 0n } of documents) {
      const entry = await this.client.kv.get(releaseKey(id, restores));
      if (entry === null || isUnapproved(entry, decodeRelease(entry.text), since)) return { operations: [] };
    }
    return { operations: [], approval: {} };
  }

  private rowOf({ proposal, preflight }: Candidate, terms: Terms, id: string): RequestRow {
    const { caller, documents, comment = '' } = proposal;
    const at = this.clock.wall();
    const includesAborted = documents.some((each) => each.includesAborted);
    return {
      ...terms,
      id,
      state: 'pending',
      documents: documents.map(({ id: { app, namespace }, restores, secrets, without }) => ({
        app,
        namespace,
        restores: restores?.toString(),
        secrets,
        without,
      })),
      ...(includesAborted ? { includeAborted: true } : {}),
      policy: proposal.policy,
      preflightResult: preflight && shortened(preflight),
      editors: [...new Set(documents.flatMap(({ editors = [] }) => editors))],
      requested: { by: caller.actor, at, comment },
      expiresAt: at + requestLifetimeMs,
    };
  }

  /** The policy is not part of a request's ID, so a repeated request can add a rollback. It cannot remove one. */
  private async addRollback(row: RequestRow, seen: Revision, own: ReleasePolicy | undefined): Promise<void> {
    if (own?.rollBack !== true || row.policy?.rollBack === true) return;
    // The other fields of an approved request are what its approver has seen.
    const policy = completedPolicy(row.state === 'approved' ? { rollBack: true } : own, row.policy);
    const key = requestKey(row);
    await this.writer.commit(
      [compare.modRevision(key).equals(seen)],
      [op.put(key, encodeRequest({ ...row, policy }))],
    );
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

/** The groups that did not pass come first, so that the limit hides no rejection. */
function shortened(result: Preflight): Preflight {
  const rank = ({ state }: PreflightGroup): number => ['rejected', 'not-checked', 'passed'].indexOf(state);
  const groups = [...result.groups].sort((a, b) => rank(a) - rank(b)).slice(0, requestPreflightGroupsMax);
  return {
    ...result,
    groups: groups.map((group) => ({ ...group, violations: group.violations.slice(0, violationsMax) })),
  };
}

function isApprover({ actor }: Proposal['caller'], approval: ReleaseApproval | undefined): boolean {
  return actor.name === approval?.by;
}

/** The approval covered the plan and the overrides of the start, so only its approver can go beyond them. */
function promotionClearance({ env, caller, promotion }: Proposal): Clearance {
  const approval = promotion?.approval;
  if (promotion?.exceedsPlan === true && !isApprover(caller, approval)) {
    const message =
      `'${env}' is protected, so only the user who approved this rollout can skip its remaining steps or override its checks; ` +
      'nothing was changed; let it continue, or abort it and request a release' +
      (approval?.by === undefined ? '' : `; it was approved by ${approval.by}`);
    throw new CenterError({ code: 'forbidden', message });
  }
  return { operations: [], approval };
}

function emergencyClearance({ env, caller, documents, restore }: Proposal, protection: Entry): Clearance {
  caller.check(
    'releaser',
    documents.map(({ id }) => id),
  );
  if (!protectionOf(protection).allowsEmergency)
    throw emergencyDenied(`root has just disallowed emergency restores in '${env}'`);
  return { operations: [], approval: { emergency: restore?.emergency } };
}

function releaserRequired({ id, decided }: RequestRow): CenterError {
  const message = `request ${id} is approved, but only a releaser can apply it; nothing was released; ask ${decided?.by.name} to apply it`;
  return new CenterError({ code: 'forbidden', reason: 'approval-required', approval: id, message });
}

function approvalRequired(
  { env, id, kind, state, decided, preflightResult }: RequestRow,
  earlier?: EarlierRejection,
): CenterError {
  const warning = preflightResult?.state === 'rejected' ? 'running instances reject its values; ' : '';
  const rejected =
    earlier === undefined
      ? ''
      : `${earlier.by.name} rejected these changes in request ${earlier.request}${commentText(earlier)}; `;
  const message =
    state === 'rejected'
      ? `${decided?.by.name} rejected this ${kind} in request ${id}${commentText(decided)}; nothing was changed; ` +
        'change the content, or withdraw the request and retry'
      : `'${env}' is protected, and this ${kind} awaits approval as request ${id}; nothing was changed; ` +
        `${warning}${rejected}retry after another releaser has approved it`;
  return new CenterError({ code: 'forbidden', reason: 'approval-required', approval: id, message });
}

function commentText(step: ApprovalStep | undefined): string {
  return step?.comment ? ` (${step.comment})` : '';
}
