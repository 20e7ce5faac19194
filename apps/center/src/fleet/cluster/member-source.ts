import { type ClusterMetrics } from '@conclave/center-api';
import { type Member } from '../../platform/runtime/runtime.js';
import { type ClusterSource, clusterSourcePaths, type ObservedCluster } from './cluster-source.js';

/** Observes the cluster through the member that runs this config center. */
export class MemberSource implements ClusterSource {
  constructor(private readonly member: Member) {}

  observe(): Promise<ObservedCluster> {
    return this.call(clusterSourcePaths.observe);
  }

  metrics(): Promise<ClusterMetrics> {
    return this.call(clusterSourcePaths.metrics);
  }

  private async call<Response>(path: string): Promise<Response> {
    return JSON.parse(new TextDecoder().decode(await this.member.call(path, new Uint8Array(0)))) as Response;
  }
}
