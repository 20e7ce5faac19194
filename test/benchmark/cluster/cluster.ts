import { type Effort } from '../requests.js';
import { type Comparison } from '../rounds.js';
import { measureCatchUp } from './catch-up.js';
import { compareClusterRequests } from './cluster-requests.js';
import { type ClusterSecurity } from './cluster-target.js';
import { measureFailover } from './failover.js';
import { measureFrozenMember } from './frozen-member.js';
import { type Limit } from './limit.js';
import { measurePlannedTransfer } from './planned-transfer.js';

export const clusterParts = ['cluster-requests', 'failover', 'freeze', 'transfer', 'catch-up'] as const;

export interface ClusterEffort extends Effort {
  readonly kills: number;
  readonly freezes: number;
  readonly transfers: number;
  /** How many entries the follower is behind. It must be more than a leader keeps for it. */
  readonly entriesBehind: number;
}

export interface ClusterFigures {
  readonly comparisons: readonly Comparison[];
  readonly limits: readonly Limit[];
}

/** Measures three members on this machine. `wants` selects the parts. */
export async function measureCluster(
  effort: ClusterEffort,
  wants: (part: (typeof clusterParts)[number]) => boolean,
  failoverSecurity?: ClusterSecurity,
): Promise<ClusterFigures> {
  const comparisons = wants('cluster-requests') ? await compareClusterRequests(effort) : [];
  const limits: Limit[] = [];
  if (wants('failover')) limits.push(...(await measureFailover(effort.kills, failoverSecurity)));
  for (const role of wants('freeze') ? (['leader', 'follower'] as const) : [])
    limits.push(...(await measureFrozenMember(role, effort.freezes, failoverSecurity)));
  if (wants('transfer')) limits.push(...(await measurePlannedTransfer(effort.transfers)));
  if (wants('catch-up')) limits.push(...(await measureCatchUp(effort.entriesBehind, effort)));
  return { comparisons, limits };
}
