import { type EngineOptions } from '../../../apps/server/src/engine/engine-options.js';
import { type Identity } from './identity.js';
import { type Profile } from './profile.js';

export const electionMs = 1_000;
/** A member continues after a failed write there, so it gets no storage faults. */
export const promotionDirectory = '/promotion';

/** The options of a member's engine. */
export function engineOptions(profile: Profile, own: Identity, founders: readonly Identity[]): EngineOptions {
  return {
    directory: '/data',
    name: own.name,
    clusterId: 0xc1n,
    memberId: own.id,
    foundingMembers: founders.map(({ id, name, peerUrl }) => ({ id, name, peerUrls: [peerUrl] })),
    peerUrls: [own.peerUrl],
    clientUrls: [own.clientUrl],
    heartbeatMs: 100,
    electionMs,
    limits: {
      maxRequestBytes: 1_572_864,
      maxTxnOps: 128,
      quotaBackendBytes: profile.quotaBytes ?? 0,
      minLeaseTtlSeconds: 1,
    },
    autoCompaction: { mode: 'periodic', retention: profile.autoCompactionMs },
    spaceDirectory: profile.quotaBytes === undefined ? undefined : '/data/db',
    compactionRowsPerSlice: profile.compactionRowsPerSlice,
    leaseCheckpointIntervalSeconds: profile.leaseCheckpointSeconds,
    watchProgressIntervalMs: profile.watchProgressIntervalMs,
    scanIntervalMs: profile.hasDamage === true ? 1_500 : undefined,
    walSegmentBytes: profile.segmentBytes,
    walBatchBytes: profile.batchBytes,
    retainedEntries: profile.retainedEntries,
    maxRetainedEntries: 2 * profile.retainedEntries,
    ...(profile.lifecycle && {
      promotesLearners: profile.lifecycle.promotion === 'automatic',
      promotionFile: `${promotionDirectory}/promotion.json`,
      quarantineFile: '/data/quarantine',
    }),
  };
}
