import {
  type ApprovalDiff,
  type ApprovalRequest,
  type ApprovalReview,
  type Approvals,
  CenterError,
} from '@conclave/center-api';
import { compare, op, type Revision } from '@conclave/client';
import { Injectable } from '@nestjs/common';
import { HistoryService } from '../../activity/history/history.service.js';
import { Instances } from '../../fleet/instance/instances.js';
import { Changes } from '../../pipeline/changes/changes.js';
import { DocumentSecrets } from '../../pipeline/keys/document-secrets.js';
import { HiddenApps } from '../../pipeline/preflight/hidden-apps.js';
import { visibleGroup } from '../../pipeline/preflight/preflight-result.js';
import { ApprovalGate } from '../../pipeline/protection/approval-gate.js';
import { noLogin, Protections } from '../../pipeline/protection/protections.js';
import { rejectionsOf, withoutDecision } from '../../pipeline/protection/request-history.js';
import {
  decodeRequest,
  encodeRequest,
  isOpen,
  namespacesOf,
  requestEvent,
  requestKey,
  type RequestRow,
} from '../../pipeline/protection/request-row.js';
import { type DocumentToRelease } from '../../pipeline/publishing/release-request.js';
import { type Principal } from '../../platform/access/principal.js';
import { audited } from '../../platform/audit-log/audit-entry.js';
import { findByIdPrefix } from '../../platform/dto/id-prefix.js';
import { currentVersion } from '../../platform/namespace/stored-namespace.js';
import { CenterClock, StoreClient } from '../../platform/runtime/runtime.js';
import { StoreWriter } from '../../platform/store/store-writer.js';
import { SecretChoices } from '../direct/secret-choices.js';
import { EmergencyService } from '../restore/emergency.service.js';
import { RestoreLimits } from '../restore/restore-limits.js';
import { RestorePlanner } from '../restore/restore-planner.js';
import { AppliedReleases } from './applied-releases.js';
import { basesOf, outdatedCauses, requestedChange, type RequestedDocument } from './requested-change.js';
import { UnapprovedReleases } from './unapproved-releases.js';

type RequestName = Pick<RequestRow, 'env' | 'id'>;

interface StoredRequest {
  readonly row: RequestRow;
  readonly revision: Revision;
}

const decisions = {
  approved: { from: ['pending'], action: 'approval-granted' },
  rejected: { from: ['pending', 'approved'], action: 'approval-rejected' },
  withdrawn: { from: ['pending', 'approved', 'rejected'], action: 'approval-withdrawn' },
} as const;
type Decision = keyof typeof decisions;

/** Each open request is compared with its drafts, so the list is limited. */
const listedMax = 200;

/** Lists, shows and decides approval requests. `ApprovalGate` creates and uses them. */
@Injectable()
export class ApprovalService {
  constructor(
    private readonly client: StoreClient,
    private readonly protections: Protections,
    private readonly unapproved: UnapprovedReleases,
    private readonly gate: ApprovalGate,
    private readonly changes: Changes,
    private readonly secrets: DocumentSecrets,
    private readonly instances: Instances,
    private readonly clock: CenterClock,
    private readonly writer: StoreWriter,
    private readonly planner: RestorePlanner,
    private readonly limits: RestoreLimits,
    private readonly emergencies: EmergencyService,
    private readonly applied: AppliedReleases,
    private readonly history: HistoryService,
  ) {}

  async list(principal: Principal, env: string): Promise<Approvals> {
    principal.checkAnyRole();
    const protection = principal.may('viewer', { env }) ? await this.protections.read(env) : undefined;
    const emergencies = await this.emergencies.unreviewed(principal, env);
    return {
      env,
      isProtected: protection !== undefined,
      ...(protection?.allowsEmergency === true && { allowsEmergency: true }),
      requests: protection === undefined ? [] : await this.requests(principal, env, () => true),
      unapproved:
        protection === undefined ? [] : await this.unapproved.list(principal, env, protection.since),
      ...(emergencies.length > 0 && { emergencies }),
    };
  }

  /** The requests for an app that have not been applied. */
  async unused(principal: Principal, env: string, app: string): Promise<readonly ApprovalRequest[]> {
    principal.check('viewer', [{ env, app }]);
    if ((await this.protections.since(env)) === undefined) return [];
    return this.requests(
      principal,
      env,
      (row) => row.state !== 'used' && row.documents.some((each) => each.app === app),
    );
  }

  private async requests(
    principal: Principal,
    env: string,
    isListed: (row: RequestRow) => boolean,
  ): Promise<readonly ApprovalRequest[]> {
    const { entries } = await this.client.kv.range(requestKey({ env, id: '' }), { prefix: true });
    const rows = entries
      .flatMap(({ text }) => decodeRequest(text, this.clock.wall()) ?? [])
      .filter((row) => isListed(row) && canView(principal, row))
      .sort((a, b) => Number(isOpen(b)) - Number(isOpen(a)) || b.requested.at - a.requested.at)
      .slice(0, listedMax)
      .sort((a, b) => b.requested.at - a.requested.at);
    const requests = rows.map(async (stored): Promise<ApprovalRequest> => {
      const row = { ...(await this.gate.current(stored)), preflightResult: undefined };
      if (row.state === 'rejected' && (await this.isDrafted(row))) return { ...row, isStillDrafted: true };
      if (!isOpen(row)) return row;
      const change = await this.changeOf(row);
      if (change === undefined) return { ...row, state: 'outdated' };
      const bases = basesOf(
        row,
        change.map(({ document }) => document),
      );
      return bases.length === 0 ? row : { ...row, bases };
    });
    return (await Promise.all(requests)).map((request) => shownTo(principal, request));
  }

  /** @throws CenterError `not-found` (rejects), also for a request that the caller cannot view completely. */
  async get(principal: Principal, name: RequestName): Promise<ApprovalReview> {
    return shownTo(principal, await this.review(principal, await this.find(principal, name)));
  }

  /** Repeating a decision succeeds and changes nothing. */
  async decide(
    principal: Principal,
    name: RequestName,
    state: Decision,
    comment = '',
  ): Promise<ApprovalReview> {
    const { row, revision } = await this.find(principal, name);
    principal.check(state === 'withdrawn' ? 'editor' : 'releaser', namespacesOf(row));
    if (principal.user === undefined) throw noLogin(row.env);
    const review = shownTo(principal, await this.review(principal, { row, revision }));
    checkDecider(principal, review, state);
    if (review.state === state) return review;
    const { from, action } = decisions[state];
    if (!from.some((each) => each === (state === 'approved' ? review : row).state))
      throw wrongState(review, state);
    // The editors are stored, so that a later link between one of them and the approver ends the approval.
    const next = {
      ...withoutDecision(row),
      editors: review.editors,
      state,
      decided: { by: principal.actor, at: this.clock.wall(), comment },
    };
    const key = requestKey(row);
    const written = await this.writer.commit(
      [compare.modRevision(key).equals(revision)],
      [op.put(key, encodeRequest(next)), audited(principal.actor, requestEvent(row, action, comment))],
    );
    if (written !== undefined)
      return { ...review, state, decided: next.decided, earlierDecisions: next.earlierDecisions };
    const message = `another user changed request ${row.id} at the same time; nothing was changed; review it again`;
    throw new CenterError({ code: 'conflict', message });
  }

  private async review(
    principal: Principal,
    { row: { preflightResult, ...row }, revision }: StoredRequest,
  ): Promise<ApprovalReview> {
    const { env } = row;
    const change = await this.changeOf(row);
    if (change === undefined && row.state === 'used')
      return { ...row, ...(await this.released(principal, { row, revision })) };
    if (change === undefined && !isOpen(row)) return { ...row, diffs: [] };
    if (change === undefined)
      return {
        ...row,
        state: 'outdated',
        diffs: [],
        outdatedBy: await outdatedCauses(this.client, row, revision),
      };
    const documents = await Promise.all(change.map((each) => this.asReleased(each)));
    const diffs = change.map(async ({ stored }, at): Promise<ApprovalDiff> => {
      const { app, namespace } = stored.id;
      const { changes, settings = [] } = await this.changes.ofDocument(
        currentVersion(stored),
        documents[at]!,
      );
      const instances = (await this.instances.readers(env, [stored.id])).length;
      return { app, namespace, changes, settings, instances };
    });
    const visible = preflightResult?.groups.map((group) => visibleGroup(principal, env, group)) ?? [];
    const groups = new HiddenApps(principal, env).inGroups(visible);
    const editors = [...new Set([...row.editors, ...documents.flatMap((each) => each.editors ?? [])])];
    const cannotApprove = await this.gate.obstacle(principal.user ?? '', { ...row, editors });
    const requested = change.map(({ document }) => document);
    const rejections = isOpen(row) ? await rejectionsOf(this.client, env, requested, this.clock.wall()) : [];
    return {
      ...row,
      editors,
      ...(rejections.length > 0 && { rejections }),
      ...(cannotApprove && { cannotApprove }),
      diffs: await Promise.all(diffs),
      ...(await this.changes.preview(principal, env, documents)),
      ...(preflightResult && { preflightResult: { ...preflightResult, groups } }),
      ...(await this.restoreNotes(principal, row)),
    };
  }

  private async released(
    principal: Principal,
    { row, revision }: StoredRequest,
  ): Promise<Pick<ApprovalReview, 'diffs' | 'releases'>> {
    const applied = await this.applied.of(row, revision);
    if (applied.length === 0) return { diffs: [] };
    const diffs = applied.map(async ({ id, number }): Promise<ApprovalDiff> => {
      const { changes, settings = [] } = await this.history.release(principal, id, number);
      const instances = (await this.instances.readers(id.env, [id])).length;
      return { app: id.app, namespace: id.namespace, changes, settings, instances };
    });
    const releases = applied.map(({ id: { app, namespace }, number }) => ({
      app,
      namespace,
      release: String(number),
    }));
    return { diffs: await Promise.all(diffs), releases };
  }

  private async isDrafted(row: RequestRow): Promise<boolean> {
    return row.kind !== 'rollback' && row.kind !== 'restore' && (await this.changeOf(row)) !== undefined;
  }

  private changeOf(row: RequestRow): Promise<readonly RequestedDocument[] | undefined> {
    const choices = new SecretChoices(this.client, this.changes);
    return requestedChange(this.client, { planner: this.planner, choices }, row);
  }

  private async restoreNotes(
    principal: Principal,
    { env, restore }: RequestRow,
  ): Promise<Pick<ApprovalReview, 'restoreNotes'>> {
    if (restore === undefined || !principal.may('viewer', { env, app: restore.app, namespace: '*' }))
      return {};
    const plan = await this.planner.plan(env, restore);
    return { restoreNotes: (await this.limits.of(principal, { env, app: restore.app }, plan)).notes };
  }

  /** A rollback or restore encrypts the cleartext that its release has where the current one has a secret. */
  private async asReleased({ stored, document }: RequestedDocument): Promise<DocumentToRelease> {
    if (document.restores === undefined && document.restore === undefined) return document;
    return { ...document, content: await this.secrets.restored(stored, document, 'review') };
  }

  private async find(principal: Principal, name: RequestName): Promise<StoredRequest> {
    principal.checkAnyRole();
    const { entries } = await this.client.kv.range(requestKey(name), { prefix: true });
    const candidates = entries.flatMap(({ text, modRevision: revision }) => {
      const row = decodeRequest(text, this.clock.wall());
      return row !== undefined && canView(principal, row) ? { id: row.id, row, revision } : [];
    });
    const found = findByIdPrefix(candidates, name.id);
    if (found !== undefined) return { row: await this.gate.current(found.row), revision: found.revision };
    const message = `request '${name.id}' does not exist in '${name.env}', or has expired; to list requests, run: conclave config approval list`;
    throw new CenterError({ code: 'not-found', message });
  }
}

function canView(principal: Principal, row: RequestRow): boolean {
  return namespacesOf(row).every((id) => principal.may('viewer', id));
}

function shownTo<T extends ApprovalRequest>(principal: Principal, request: T): T {
  return { ...request, preflight: new HiddenApps(principal, request.env).inOptions(request.preflight) };
}

function checkDecider(
  { user = '', isAdministrator }: Principal,
  review: ApprovalReview,
  state: Decision,
): void {
  const requester = review.requested.by.name;
  if (state === 'withdrawn' && user !== requester && !isAdministrator) {
    const message = `only ${requester} or root can withdraw this request; nothing was changed; reject it instead`;
    throw new CenterError({ code: 'forbidden', message });
  }
  const { cannotApprove } = review;
  if (state !== 'approved' || cannotApprove === undefined) return;
  const isDirect = cannotApprove === 'requested' ? user === requester : review.editors.includes(user);
  const reason =
    cannotApprove === 'pipeline'
      ? 'a pipeline cannot approve'
      : `you ${cannotApprove} this change${isDirect ? '' : ' through a linked account'}, so you cannot approve it`;
  throw new CenterError({
    code: 'forbidden',
    message: `${reason}; nothing was changed; ask another releaser`,
  });
}

function wrongState({ id, state }: ApprovalReview, wanted: Decision): CenterError {
  const why =
    state === 'outdated' ? 'is outdated, because a draft or release has changed' : `was already ${state}`;
  const message = `request ${id} ${why}, so it cannot be ${wanted}; nothing was changed; a further change needs a new request`;
  return new CenterError({ code: 'conflict', message });
}
