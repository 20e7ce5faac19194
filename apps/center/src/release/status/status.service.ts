import { type EnvStatus, type NameScope, type Status, type StatusIssue } from '@conclave/center-api';
import { Injectable } from '@nestjs/common';
import { WebhookService } from '../../activity/webhook/webhook.service.js';
import { Catalogue } from '../../catalogue/catalogue.js';
import { CatalogueService } from '../../catalogue/catalogue.service.js';
import { DeletionService } from '../../editing/lifecycle/deletion.service.js';
import { QueueService } from '../../fleet/coordination/queue.service.js';
import { InstanceService } from '../../fleet/instance/instance.service.js';
import { ScheduledJobService } from '../../fleet/scheduled-jobs/scheduled-job.service.js';
import { RejectedLoginService } from '../../identity/token/rejected-login.service.js';
import { SharingService } from '../../pipeline/sharing/sharing.service.js';
import { type Principal } from '../../platform/access/principal.js';
import { limitMax } from '../../platform/dto/query-fields.js';
import { CenterClock } from '../../platform/runtime/runtime.js';
import { ApprovalService } from '../approval/approval.service.js';
import { RolloutService } from '../rollout/rollout.service.js';
import { approvalIssues, draftIssues, rolloutIssues } from './change-issues.js';
import { ConflictCounts } from './conflict-counts.js';
import { fleetIssues } from './fleet-issues.js';

/**
 * Defines what needs attention, for the console and the CLI. Each source scopes its result to the caller.
 * If one fails, the request fails, so an empty list is always an all-clear.
 */
@Injectable()
export class StatusService {
  constructor(
    private readonly clock: CenterClock,
    private readonly catalogue: Catalogue,
    private readonly names: CatalogueService,
    private readonly instances: InstanceService,
    private readonly approvals: ApprovalService,
    private readonly rollouts: RolloutService,
    private readonly sharing: SharingService,
    private readonly logins: RejectedLoginService,
    private readonly queues: QueueService,
    private readonly jobs: ScheduledJobService,
    private readonly webhooks: WebhookService,
    private readonly deletions: DeletionService,
    private readonly conflicts: ConflictCounts,
  ) {}

  /** @param only default: all environments that the caller can view. */
  async read(principal: Principal, only?: string): Promise<Status> {
    principal.checkAnyRole();
    if (only !== undefined && principal.may('viewer', { env: only }))
      await this.catalogue.require({ kind: 'env', env: only }, principal);
    const names = only === undefined ? (await this.names.envs(principal)).map(({ name }) => name) : [only];
    const envs: EnvStatus[] = [];
    let recordsLogins = true;
    for (const env of names) {
      const [{ isRecorded, logins }, ...parts] = await Promise.all([
        this.logins.list(principal, env),
        this.fleet(principal, env),
        this.workers(principal, env),
        this.changes(principal, env),
      ]);
      const found = [
        ...parts.flat(),
        ...logins.map((each): StatusIssue => ({
          kind: 'logins',
          app: each.app,
          severity: 'warning',
          logins: each,
        })),
      ].sort((a, b) => Number(b.severity === 'error') - Number(a.severity === 'error'));
      const issues = found.filter(({ severity }) => severity !== 'notice');
      const notices = found.filter(({ severity }) => severity === 'notice');
      envs.push({ env, issues, ...(notices.length > 0 && { notices }) });
      recordsLogins &&= isRecorded;
    }
    return { envs, recordsLogins, store: await this.store(principal) };
  }

  private async store(principal: Principal): Promise<NonNullable<Status['store']>> {
    const [webhooks, deleted] = await Promise.all([
      principal.isAdministrator ? this.webhooks.list(principal) : [],
      this.deletions.list(principal),
    ]);
    return [
      ...webhooks
        .filter(({ delivery: { state } }) => state === 'retrying' || state === 'failed')
        .map(({ name, delivery }) => {
          const severity = delivery.state === 'failed' ? 'error' : 'warning';
          return { kind: 'webhook', severity, name, delivery } as const;
        }),
      ...deleted
        .filter(({ state }) => state === 'suspended')
        .map(({ object }) => ({ kind: 'purge', severity: 'warning', object }) as const),
    ];
  }

  private async fleet(principal: Principal, env: string): Promise<readonly StatusIssue[]> {
    const [instances, progress, lost] = await Promise.all([
      this.instances.list(principal, env, undefined, { missing: true, problems: true }),
      this.instances.troubledProgress(principal, env),
      this.instances.lostProgress(principal, env),
    ]);
    const hasMissing = instances.some(({ missingSince }) => missingSince !== undefined);
    const running = hasMissing ? await this.instances.runningApps(principal, env) : undefined;
    return fleetIssues(instances, progress, lost, running);
  }

  private async workers(principal: Principal, env: string): Promise<readonly StatusIssue[]> {
    const [jobs, locks] = await Promise.all([
      this.jobs.list(principal, { env, problems: true, limit: limitMax }),
      this.queues.longHeld(principal, env),
    ]);
    return [
      ...jobs.items.map((job): StatusIssue => {
        const severity = job.problem?.kind === 'long-running' ? 'warning' : 'error';
        return { kind: 'job', ...ownerOf(job.scope), severity, job };
      }),
      ...locks.map((lock): StatusIssue => ({
        kind: 'lock',
        ...ownerOf(lock.scope),
        // Some locks are meant to be held for as long as their process runs.
        severity: lock.waiterCount > 0 ? 'warning' : 'notice',
        lock,
      })),
    ];
  }

  private async changes(principal: Principal, env: string): Promise<readonly StatusIssue[]> {
    const [approvals, rollouts, namespaces, links, conflictCounts] = await Promise.all([
      this.approvals.list(principal, env),
      this.rollouts.list(principal, env),
      this.names.namespaces(principal, env),
      this.sharing.links(principal, env),
      this.conflicts.of(principal, env),
    ]);
    const now = this.clock.wall();
    // A pending link concerns both teams. A rejected one concerns the team that must remove it.
    const open = links.filter(
      ({ app, decision }) =>
        decision === undefined || (decision === 'rejected' && principal.may('viewer', { env, app })),
    );
    return [
      ...approvalIssues(approvals),
      ...rolloutIssues(rollouts, namespaces, now),
      ...open.map((link): StatusIssue => {
        const app = principal.may('viewer', { env, app: link.app }) ? link.app : link.base.app;
        return { kind: 'link', app, severity: 'warning', link };
      }),
      ...draftIssues(namespaces, conflictCounts, now),
    ];
  }
}

function ownerOf({ app }: NameScope): Pick<StatusIssue, 'app'> {
  return app === undefined ? {} : { app };
}
