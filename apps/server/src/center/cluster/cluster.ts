import { type ClusterMetrics, type ClusterStatus } from '@conclave/center-api';
import { type ClusterSource } from './cluster-source.js';
import { clusterStatusOf } from './cluster-status.js';

/** The health of the cluster, for the console. */
export class Cluster {
  private pending: Promise<ClusterStatus> | undefined;

  constructor(private readonly source: ClusterSource) {}

  /** Every open console polls this, so concurrent callers share one round of requests to the members. */
  status(): Promise<ClusterStatus> {
    this.pending ??= this.source
      .observe()
      .then(clusterStatusOf)
      .finally(() => (this.pending = undefined));
    return this.pending;
  }

  metrics(): Promise<ClusterMetrics> {
    return this.source.metrics();
  }
}
