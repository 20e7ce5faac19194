import { type ApprovalReview } from '@conclave/center-api';
import { type Document } from '../model/documents.js';
import { type AuditEntry, type Commit, entryOf } from '../model/model.js';
import { differences } from '../model/values.js';
import { type Exchange, type Request } from '../world/api.js';
import { namespaces } from '../world/cast.js';
import { Checker } from './checker.js';
import { UsedOverrides } from './overrides.js';

interface Approval {
  readonly by: string;
  /** The request as its approver saw it. */
  readonly review: ApprovalReview | undefined;
  hasLostRole: boolean;
}

/** Every release in a protected environment was approved by a second user, or is a first undo or an emergency restore. */
export class TwoPeople extends Checker {
  private readonly reviews = new Map<string, ApprovalReview>();
  private readonly requesters = new Map<string, string>();
  /** By request and namespace: the drafts when the request was created. */
  private readonly drafts = new Map<string, ReadonlyMap<string, Document | undefined>>();
  /** The approvals that have been neither used nor revoked. */
  private readonly approvals = new Map<string, Approval>();
  private readonly overrides = new UsedOverrides();
  private rollbackTarget: string | undefined;

  onRequest(request: Request): void {
    const { route, body } = request;
    this.overrides.onRequest(request);
    if (route === 'POST /rollbacks') this.rollbackTarget = (body as { to?: string }).to;
  }

  onExchange({ route, params, result }: Exchange): void {
    if (route === 'GET /envs/{env}/approvals/{id}' && result !== undefined)
      this.reviews.set(params!['id'], result as ApprovalReview);
  }

  override onCommit(commit: Commit): void {
    this.overrides.onCommit(commit);
    this.followApprovals(commit);
    const change = entryOf(commit, 'released', 'rolled-back', 'rollout-started', 'trial-started');
    if (change === undefined) return;
    // A rollout is approved at its start.
    if (!this.model.isProtected(change.env!) || entryOf(commit, 'rollout-promoted') !== undefined) return;
    const id = this.model.usedApproval(commit);
    if (id !== undefined && change.action !== 'rolled-back') this.checkContent(id, commit, change);
    if (id !== undefined) return this.checkApproval(id);
    if (entryOf(commit, 'emergency-restored') !== undefined) return;
    if (change.action !== 'rolled-back' || change.restoredTo !== undefined || !this.isUndo(commit))
      return this.report('unapproved-change', `${change.action} by ${change.by.name} without an approval`);
    for (const { name } of this.model.redone(commit))
      this.report('unapproved-redo', `${change.by.name} alone brought back an undone release of ${name}`);
  }

  private isUndo(commit: Commit): boolean {
    if (entryOf(commit, 'release-concluded') !== undefined) return true;
    const { released, before } = commit;
    const previous = released.map(({ env, name }) => Number(before.document(env, name)!.release) - 1);
    return this.rollbackTarget === undefined || previous.includes(Number(this.rollbackTarget));
  }

  private followApprovals({ audit }: Commit): void {
    for (const { action, subject = '', by, env = '' } of audit) {
      if (action === 'approval-requested') {
        this.requesters.set(subject, by.name);
        this.drafts.set(subject, new Map(namespaces.map((name) => [name, this.model.draft({ env, name })])));
      }
      if (action === 'approval-granted')
        this.approvals.set(subject, { by: by.name, review: this.reviews.get(subject), hasLostRole: false });
      if (action === 'approval-rejected' || action === 'approval-withdrawn') this.approvals.delete(subject);
      if (action !== 'role-revoked' && action !== 'role-granted') continue;
      for (const approval of this.approvals.values())
        if (approval.by === subject) approval.hasLostRole = action === 'role-revoked';
    }
  }

  /** A release can leave out some of a draft's changes, but every change that it has must be the requested one. */
  private checkContent(id: string, commit: Commit, { env = '', action, detail }: AuditEntry): void {
    const { before, after, released } = commit;
    const published = [
      ...released.map(({ name }) => ({ name, document: after.document(env, name)! })),
      ...this.model.frozen(env).filter(({ rollout }) => action === 'rollout-started' && rollout === detail),
      ...[...after.grays]
        .filter(([key, gray]) => gray.rollout === undefined && gray !== before.grays.get(key))
        .map(([, document]) => ({ name: document.location.slice(env.length + 1), document })),
    ];
    for (const { name, document } of published) {
      const current = before.document(env, name)!;
      const requested = this.drafts.get(id)?.get(name) ?? current;
      const [changed, deviating] = [current, requested].map(({ values, bases }) => [
        ...differences(values, document.values).map(({ path }) => path),
        ...(bases.join() === document.bases.join() ? [] : ['its bases']),
      ]);
      for (const path of changed.filter((each) => deviating.includes(each)))
        this.report('content-not-approved', `${action} changed ${name} at ${path} after its approval`);
    }
  }

  private checkApproval(id: string): void {
    const approval = this.approvals.get(id);
    this.approvals.delete(id);
    if (approval === undefined)
      return this.report('unapproved-change', 'a change used a request that has no valid approval');
    const { by, review, hasLostRole } = approval;
    if (by === this.requesters.get(id) || by.endsWith('-editor'))
      this.report('self-approval', `${by} approved their own change`);
    if (hasLostRole)
      this.report('approver-lost-role', `a change used an approval by ${by}, whose role was revoked`);
    if (review === undefined) return;
    const shown = {
      'preflight-overridden': review.preflight?.override,
      'preflight-acknowledged': review.preflight?.acknowledge,
      'missing-keys-overridden': review.allowMissingKeys,
    };
    for (const action of [...this.overrides.actions].filter((each) => shown[each] === undefined))
      this.report(
        'override-not-approved',
        `a change was applied with ${action}, which its approver did not see`,
      );
  }
}
