import { type NotCheckedReason, type PreflightGroup } from '@conclave/center-api';
import { byteLength, decodeEnv, encodeCandidate, envKey } from '@conclave/config-model';
import { Injectable } from '@nestjs/common';
import { Instances } from '../../fleet/instance/instances.js';
import { type Report } from '../../fleet/instance/taken-releases.js';
import { type AuditEvent } from '../../platform/audit-log/audit-events.js';
import { StoreClient } from '../../platform/runtime/runtime.js';
import { StoreWriter } from '../../platform/store/store-writer.js';
import { type Candidate, type Proposal } from '../publishing/candidate.js';
import { candidatesFor } from './app-candidates.js';
import { CheckExchange, type CheckTarget, type Verdicts } from './check-exchange.js';
import { instanceGroups } from './instance-groups.js';
import { blockedError, groupResult, openRejections, stateOf } from './preflight-result.js';

/** Each app gets its own copy of the documents, so a widely shared namespace needs limits. */
const otherAppsMax = 100;
const otherBytesMax = 32 * 1024 * 1024;

/**
 * The pipeline step in which running instances validate a proposal. The pipeline has authorized the caller.
 * `Proposal.preflight` selects whether rejections block.
 */
@Injectable()
export class PreflightCheck {
  /** The rejections that a caller has accepted, until the audit log has them. */
  private readonly accepted = new WeakMap<Proposal, readonly PreflightGroup[]>();

  constructor(
    private readonly client: StoreClient,
    private readonly instances: Instances,
    private readonly exchange: CheckExchange,
    private readonly writer: StoreWriter,
  ) {}

  /** @throws CenterError `invalid` (rejects) with the reason `preflight-rejected` or `preflight-unacknowledged`. */
  async check(candidate: Candidate): Promise<void> {
    const { proposal } = candidate;
    const { preflight = proposal.kind === 'trial' ? 'skip' : {} } = proposal;
    if (preflight === 'skip') return;
    const groups = await this.groups(candidate);
    const open = openRejections(groups, preflight);
    const isBlocked = open.length > 0 && (preflight.block === true || (await isEnforced(candidate)));
    preflight.onResult?.({ state: stateOf(groups), isBlocked, groups });
    if (isBlocked && preflight.isDryRun !== true) throw blockedError(open);
    this.accepted.set(
      proposal,
      groups.filter((group) => group.state === 'rejected' && !open.includes(group)),
    );
  }

  /** Audits an override or acknowledgement. It precedes the commit, so that no such release lacks its entry. */
  async auditAccepted({ proposal }: Candidate): Promise<void> {
    const { caller, env, documents, preflight } = proposal;
    const apps = [...new Set(this.accepted.get(proposal)?.map(({ app }) => app))];
    if (apps.length === 0 || typeof preflight !== 'object') return;
    const { override: comment } = preflight;
    const events = documents.map(({ id: { app, namespace } }): AuditEvent => {
      const place = { env, app, namespace, detail: apps.join(', ') };
      return comment === undefined
        ? { action: 'preflight-acknowledged', ...place }
        : { action: 'preflight-overridden', ...place, comment };
    });
    await this.writer.record(caller.actor, ...events);
  }

  private async groups(candidate: Candidate): Promise<readonly PreflightGroup[]> {
    const { proposal } = candidate;
    const { env, documents } = proposal;
    const readers = await this.instances.readers(
      env,
      documents.map(({ id }) => id),
    );
    const budget = { apps: otherAppsMax, bytes: otherBytesMax };
    const results = [...byApp(readers)].map(async ([app, reports]) => {
      const groups = instanceGroups(reports);
      const targets = groups.flatMap((group) => group.targets);
      const isOwn = documents.some(({ id }) => id.app === app);
      const responses = await this.ask(candidate, { app, reports, targets }, isOwn ? undefined : budget);
      return groups.map((group) => groupResult(proposal, group, responses));
    });
    return (await Promise.all(results)).flat().sort((a, b) => Number(a.isOtherApp) - Number(b.isOtherApp));
  }

  private async ask(
    candidate: Candidate,
    { app, reports, targets }: { app: string; reports: readonly Report[]; targets: readonly CheckTarget[] },
    budget: { apps: number; bytes: number } | undefined,
  ): Promise<Verdicts | NotCheckedReason> {
    if (targets.length === 0) return 'unsupported';
    if (budget !== undefined && (budget.apps -= 1) < 0) return 'limit';
    const candidates = (await candidatesFor(this.client, candidate, app, reports))?.map(encodeCandidate);
    if (candidates === undefined) return 'not-shared';
    if (budget !== undefined && (budget.bytes -= byteLength(candidates.join(''))) < 0) return 'limit';
    return (await this.exchange.ask({ env: candidate.proposal.env, app, candidates, targets })) ?? 'failed';
  }
}

async function isEnforced({ reads, proposal }: Candidate): Promise<boolean> {
  const entry = await reads.get(envKey(proposal.env));
  return entry !== null && decodeEnv(entry.text).enforcePreflight === true;
}

function byApp(reports: readonly Report[]): ReadonlyMap<string, readonly Report[]> {
  const apps = new Map<string, Report[]>();
  for (const report of reports) {
    const list = apps.get(report.id.app) ?? [];
    apps.set(report.id.app, list);
    list.push(report);
  }
  return apps;
}
