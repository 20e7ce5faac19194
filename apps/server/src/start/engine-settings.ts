import { type EngineOptions } from '../engine/engine-options.js';
import { type AutoCompactionOptions } from '../engine/replica/auto-compaction.js';
import { minLeaseTtlSeconds } from '../engine/lease/lessor.js';
import { type AutoCompactionSetting } from '../options/auto-compaction.js';
import { type ServerOptions } from '../options/server-options.js';
import { centerChanges } from '../restore/center-changes.js';
import { authenticationRequirement } from './authentication-requirement.js';
import { memberDirectory } from './member-directory.js';
import { type StartingMembership } from './membership.js';

const walSegmentBytes = 64 * 1024 * 1024;

/** Converts the options for the engine. @param clientUrls the URLs that are published to clients. */
export function engineOptionsOf(
  options: ServerOptions,
  { identity, foundingMembers }: Pick<StartingMembership, 'identity' | 'foundingMembers'>,
  clientUrls: readonly string[],
): EngineOptions {
  return {
    directory: memberDirectory(options.dataDir),
    ...(options.walDir === '' ? {} : { walDirectory: options.walDir }),
    name: options.name,
    clusterId: identity.clusterId,
    memberId: identity.memberId,
    foundingMembers,
    forcesNewCluster: options.forceNewCluster,
    forcedBump: options.bumpRevision === 0 ? undefined : (options.bumpRevision ?? 'time'),
    adoptsPeerUrls: options.hasExplicitPeerUrls,
    quarantineFile: `${memberDirectory(options.dataDir)}/quarantine`,
    restore: { graceMs: options.restoreGrace, changes: centerChanges },
    peerUrls: options.initialAdvertisePeerUrls.map(({ text }) => text),
    clientUrls,
    heartbeatMs: options.heartbeatInterval,
    electionMs: options.electionTimeout,
    limits: {
      maxRequestBytes: options.maxRequestBytes,
      maxTxnOps: options.maxTxnOps,
      quotaBackendBytes: options.quotaBytes ?? 0,
      minLeaseTtlSeconds: minLeaseTtlSeconds(options.electionTimeout),
      maxLearners: options.maxLearners,
    },
    promotesLearners: options.promoteLearners,
    promotionFile: `${memberDirectory(options.dataDir)}/promotion.json`,
    requiresAuth: authenticationRequirement(options, identity) === 'required',
    autoCompaction: {
      ...compactionOf(options.autoCompaction),
      sampleFile: `${memberDirectory(options.dataDir)}/compaction.json`,
    },
    scanIntervalMs: options.dataScanInterval === 0 ? undefined : options.dataScanInterval,
    spaceDirectory: memberDirectory(options.dataDir),
    watchProgressIntervalMs: options.watchProgressNotifyInterval,
    authTokenTtlSeconds: options.authTokenTtl,
    walSegmentBytes,
  };
}

function compactionOf(compaction: AutoCompactionSetting): AutoCompactionOptions {
  switch (compaction.mode) {
    case 'off':
      return { mode: 'periodic', retention: 0 };
    case 'when-full':
      return { mode: 'periodic', retention: 0, compactsWhenFull: true };
    case 'periodic':
      return { mode: 'periodic', retention: compaction.retentionMs };
    case 'revision':
      return { mode: 'revision', retention: compaction.retentionRevisions };
  }
}
