import { type PreflightGroup, type PreflightResource } from '@conclave/center-api';
import { formatRef, type VerdictRow } from '@conclave/config-model';
import { Injectable } from '@nestjs/common';
import { createHash } from 'node:crypto';
import { type AuditEvent } from '../../platform/audit-log/audit-events.js';
import { StoreWriter } from '../../platform/store/store-writer.js';
import { type Proposal } from '../publishing/candidate.js';
import { CandidateChecks, reportEndMs } from './candidate-checks.js';
import { type CheckRequest } from './check-exchange.js';
import { type GroupResponse } from './group-attempt.js';
import { type GroupTarget, type InstanceGroup } from './instance-groups.js';
import { findingsOf, visibleGroup } from './preflight-result.js';
import { type QuoteMarker } from './quoted-namespaces.js';

/** An instance gives up after 5 s. */
const waitMs = 7_000;

/** An instance whose verdict has named resources that it could try. */
export interface ResourceOffer extends Pick<CheckRequest, 'env' | 'app' | 'candidates' | 'revisions'> {
  readonly group: InstanceGroup;
  readonly target: GroupTarget;
  readonly resources: NonNullable<VerdictRow['resources']>;
  readonly markQuotes: QuoteMarker;
}

export type UntriedReason = NonNullable<PreflightResource['reason']>;

/**
 * Lets one instance of each build connect with a proposal's values.
 *
 * Invariants: an audit entry precedes every check that permits a connection. A proposal causes one attempt per build,
 * however often the pipeline retries it, because failed logins can lock an account.
 */
@Injectable()
export class ResourceChecks {
  private readonly offers = new WeakMap<PreflightGroup, ResourceOffer>();
  /** By the proposal's preflight request, which its retries share. */
  private readonly attempts = new WeakMap<object, Map<string, Promise<GroupResponse | undefined>>>();

  constructor(
    private readonly checks: CandidateChecks,
    private readonly writer: StoreWriter,
  ) {}

  offer(group: PreflightGroup, offer: ResourceOffer): void {
    this.offers.set(group, offer);
  }

  isOffered(group: PreflightGroup): boolean {
    return this.offers.has(group);
  }

  /** Lists the group's resources as not tried. */
  untried(proposal: Proposal, group: PreflightGroup, reason: UntriedReason): PreflightGroup {
    const offered = this.offers.get(group)?.resources ?? [];
    const resources = offered.map(({ namespace, name }) =>
      resultOf({ namespace, name }, group.isOtherApp ? 'other-app' : reason),
    );
    if (resources.length === 0) return group;
    // A caller that has asked for a connection must not take the validation for one.
    const isIncomplete = proposal.preflight?.connect === true && group.state === 'passed';
    return visibleGroup(proposal.caller, proposal.env, {
      ...group,
      resources,
      ...(isIncomplete && { state: 'not-checked' }),
    });
  }

  /** The caller must be allowed to release the proposal now. */
  async tried(proposal: Proposal, group: PreflightGroup): Promise<PreflightGroup> {
    const offer = this.offers.get(group);
    if (offer === undefined || group.isOtherApp || group.state !== 'passed')
      return this.untried(proposal, group, 'not-requested');
    const response = await this.once(proposal, offer);
    if (response?.kind === 'ended')
      return visibleGroup(proposal.caller, proposal.env, { ...group, ...findingsOf(response) });
    const verdict = response?.kind === 'verdict' ? response.verdict : undefined;
    const resources = offer.resources.map(({ namespace, name }) => {
      const { state } =
        verdict?.resources?.find((each) => each.namespace === namespace && each.name === name) ?? {};
      return resultOf({ namespace, name }, state ?? (verdict === undefined ? 'no-response' : 'other-app'));
    });
    const violations = verdict?.violations.map(offer.markQuotes) ?? [];
    const hasPassed = resources.every(({ state }) => state === 'passed');
    const state = violations.length > 0 ? 'rejected' : hasPassed ? 'passed' : 'not-checked';
    const checked = { ...group, state, resources, violations: [...group.violations, ...violations] } as const;
    return visibleGroup(proposal.caller, proposal.env, checked);
  }

  private once(proposal: Proposal, offer: ResourceOffer): Promise<GroupResponse | undefined> {
    const request = proposal.preflight ?? proposal;
    const attempts = this.attempts.get(request) ?? new Map<string, Promise<GroupResponse | undefined>>();
    this.attempts.set(request, attempts);
    const key = createHash('sha256')
      .update(JSON.stringify([offer.app, offer.group.build, offer.candidates]))
      .digest('hex');
    if (!attempts.has(key)) attempts.set(key, this.connect(proposal, offer));
    return attempts.get(key)!;
  }

  private async connect(
    { caller, documents, preflight }: Proposal,
    { env, app, candidates, revisions, group, target, resources }: ResourceOffer,
  ): Promise<GroupResponse | undefined> {
    const own = documents.map(({ id }) => id).filter((id) => id.app === app);
    const detail = [...new Set(resources.map(({ name }) => name))].join(', ');
    const events = own.map(({ namespace }): AuditEvent => ({
      action: 'preflight-connected',
      env,
      app,
      namespace,
      subject: target.name,
      detail,
    }));
    await this.writer.record(caller.actor, ...events);
    const request = { env, app, candidates, revisions, connect: own.map(formatRef) };
    const audited = { ...group, targets: [target] };
    const isDryRun = preflight?.isDryRun === true;
    const options = { waitMs, endingWaitMs: reportEndMs, isDryRun, isRepeated: false };
    return (await this.checks.run(request, [audited], options)).get(audited);
  }
}

function resultOf(
  resource: Pick<PreflightResource, 'namespace' | 'name'>,
  result: 'passed' | 'rejected' | UntriedReason,
): PreflightResource {
  return result === 'passed' || result === 'rejected'
    ? { ...resource, state: result }
    : { ...resource, state: 'not-checked', reason: result };
}
