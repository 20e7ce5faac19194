import {
  CenterError,
  type CreateRelease,
  defaultVerdictTimeoutMs,
  type EffectivePolicy,
  type NumberedRelease,
  type ReleaseOutcome,
  type ReleasePolicy,
} from '@conclave/center-api';
import { op } from '@conclave/client';
import { formatRef } from '@conclave/config-model';
import { Injectable } from '@nestjs/common';
import { envPolicyOf, readStoredPolicy } from '../../catalogue/env-policy-row.js';
import { Instances } from '../../fleet/instance/instances.js';
import {
  encodeVerdictRow,
  openVerdictRoot,
  verdictPath,
  type VerdictRow,
} from '../../fleet/verdict/verdict-row.js';
import { completedPolicy } from '../../pipeline/protection/request-row.js';
import { type Proposal } from '../../pipeline/publishing/candidate.js';
import { type Clearance, type CommitPart, type Released } from '../../pipeline/publishing/release-request.js';
import { type Principal } from '../../platform/access/principal.js';
import { audited } from '../../platform/audit-log/audit-entry.js';
import { type StoredNamespace } from '../../platform/namespace/stored-namespace.js';
import { CenterClock, StoreClient } from '../../platform/runtime/runtime.js';
import { type Write } from '../../platform/store/store-writer.js';
import { Baselines } from '../verdict/baselines.js';
import { ClearedFailures } from '../verdict/cleared-failures.js';
import { withApprovedTimes } from './approved-policy.js';

export interface PlannedPolicy {
  /** The policy's part of the release's transaction. */
  readonly also: (numbers: Released['numbers'], clearance: Clearance) => Promise<CommitPart>;
  /** After the commit, it has the policy that was stored. */
  readonly response: () => Pick<ReleaseOutcome, 'policy'>;
}

/** A longer deadline would in effect turn the environment's default off for releases that hang. */
const defaultTimeoutMaxMs = 24 * 60 * 60_000;

type Replaced = readonly { readonly stored: StoredNamespace }[];

/** Stores a release's policy in the release's transaction. `release/verdict` takes it from there. */
@Injectable()
export class ReleasePolicies {
  constructor(
    private readonly client: StoreClient,
    private readonly instances: Instances,
    private readonly baselines: Baselines,
    private readonly failures: ClearedFailures,
    private readonly clock: CenterClock,
  ) {}

  /** @throws CenterError `invalid` (rejects) for a policy that the proposal cannot have. */
  async plan(proposal: Proposal, replaced: Replaced): Promise<PlannedPolicy> {
    const { kind, env, caller, documents, skipRollback: comment, expectErrors } = proposal;
    const hasDefault =
      kind === 'release' && envPolicyOf(await readStoredPolicy(this.client, env)).rollbackOnFailure;
    let policy = effectivePolicy(proposal, proposal.policy, hasDefault);
    const also: PlannedPolicy['also'] = async (numbers, clearance) => {
      policy = effectivePolicy(proposal, completedPolicy(proposal.policy, clearance.policy), hasDefault);
      if (clearance.approval?.request !== undefined) policy = withApprovedTimes(policy, clearance.policy);
      const row = await this.rowOf(proposal, policy, replaced, numbers);
      const operations: Write[] = [
        op.put(openVerdictRoot + verdictPath(env, numbers), encodeVerdictRow(row)),
      ];
      const drafts = documents.map(({ id }) => formatRef(id));
      if (hasDefault && comment !== undefined)
        operations.push(audited(caller.actor, { action: 'rollback-skipped', env, drafts, comment }));
      if (expectErrors !== undefined)
        operations.push(
          audited(caller.actor, { action: 'errors-expected', env, drafts, comment: expectErrors }),
        );
      return { conditions: [], operations };
    };
    return { also, response: () => (documents.length === 0 ? {} : { policy }) };
  }

  /** For a request with nothing to release. Its `expectErrors` then applies to the current releases. */
  async clearFailures(
    caller: Principal,
    { env, documents, expectErrors, dryRun }: CreateRelease,
  ): Promise<{ readonly cleared?: readonly NumberedRelease[] }> {
    if (expectErrors === undefined || dryRun === true) return {};
    const cleared: NumberedRelease[] = [];
    for (const { app, namespace } of documents)
      cleared.push(...(await this.failures.clear(caller, { env, app, namespace }, expectErrors)));
    return cleared.length === 0 ? {} : { cleared };
  }

  private async rowOf(
    proposal: Proposal,
    policy: EffectivePolicy,
    replaced: Replaced,
    numbers: Released['numbers'],
  ): Promise<VerdictRow> {
    const { env, caller } = proposal;
    const readers = await Promise.all(replaced.map(({ stored }) => this.instances.readers(env, [stored.id])));
    const documents = replaced.map(({ stored: { id, current } }) => ({
      app: id.app,
      namespace: id.namespace,
      release: String(numbers.get(formatRef(id))),
      previous: String(current?.row.release ?? 0n),
      previousAt: current?.release?.createdAt,
      evidence: [],
    }));
    const apps = new Set([...documents, ...readers.flat().map(({ id }) => id)].map(({ app }) => app));
    // A silent instance delays the baseline, and an undo must not wait.
    const baseline =
      proposal.kind === 'release' ? await this.baselines.take(proposal, documents, readers.flat()) : {};
    return {
      ...baseline,
      expectErrors: proposal.expectErrors,
      env,
      state: 'pending',
      policy,
      documents,
      by: caller.actor,
      releasedAt: this.clock.wall(),
      onlyApp: apps.size === 1 ? documents[0]?.app : undefined,
      observedMs: 0,
      deadline: { endsAtMs: policy.timeoutMs ?? defaultVerdictTimeoutMs, passed: 0, advancedAtMs: 0 },
    };
  }
}

function effectivePolicy(
  { kind, env, skipRollback }: Proposal,
  requested: ReleasePolicy | undefined,
  hasDefault: boolean,
): EffectivePolicy {
  const { percentage, timeoutMs, bakeMs, rollBack } = requested ?? {};
  if (rollBack === true && kind !== 'release')
    throw invalid(
      'policy.rollBack',
      `a ${kind} is never rolled back automatically`,
      'remove policy.rollBack',
    );
  if (rollBack === true && skipRollback !== undefined)
    throw invalid(
      'skipRollback',
      'the release both requests and skips its rollback',
      'remove one of the two',
    );
  const usesDefault = hasDefault && skipRollback === undefined;
  if (usesDefault && (rollBack === false || percentage === 0 || (timeoutMs ?? 0) > defaultTimeoutMaxMs))
    throw invalid(
      'skipRollback',
      `'${env}' rolls back failed releases, and this policy would bypass that`,
      'give a reason in skipRollback, or with --skip-rollback',
    );
  return {
    percentage,
    timeoutMs,
    bakeMs,
    rollBack: rollBack === true ? 'requested' : usesDefault ? 'default' : 'never',
  };
}

function invalid(field: string, problem: string, remedy: string): CenterError {
  return new CenterError({ code: 'invalid', field, message: `${problem}; nothing was changed; ${remedy}` });
}
