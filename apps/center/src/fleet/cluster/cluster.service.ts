import { type ClusterMetrics, type ClusterStatus } from '@conclave/center-api';
import { Inject, Injectable } from '@nestjs/common';
import { type Principal } from '../../platform/access/principal.js';
import { Jobs } from '../../platform/jobs/jobs.js';
import { withJobs } from './cluster-jobs.js';
import { type ClusterSource } from './cluster-source.js';
import { clusterStatusOf } from './cluster-status.js';
import { withUsage } from './cluster-usage.js';

export const clusterSourceToken = Symbol('ClusterSource');

/** The health of the cluster, for the console. */
@Injectable()
export class ClusterService {
  private pending: Promise<ClusterStatus> | undefined;

  constructor(
    @Inject(clusterSourceToken) private readonly source: ClusterSource,
    private readonly jobs: Jobs,
  ) {}

  /** Every open console polls this, so concurrent callers share one round of requests to the members. */
  async status(principal: Principal): Promise<ClusterStatus> {
    principal.checkAnyRole();
    this.pending ??= this.source
      .observe()
      .then(clusterStatusOf)
      .finally(() => (this.pending = undefined));
    const status = withUsage(
      await this.pending,
      ({ env, app }) => principal.may('viewer', { env, app }),
      principal.isAdministrator,
    );
    return withJobs(status, this.jobs.statuses(), principal.isAdministrator);
  }

  async metrics(principal: Principal): Promise<ClusterMetrics> {
    principal.checkAnyRole();
    return this.source.metrics();
  }
}
