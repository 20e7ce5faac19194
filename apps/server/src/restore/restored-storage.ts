import { statSync } from 'node:fs';
import { join } from 'node:path';
import { ClusterState } from '../engine/apply/cluster-state.js';
import { type PendingRestore, RestoreState } from '../engine/apply/restore-state.js';
import { type AppliedMark } from '../engine/backend/backend.js';
import { LmdbBackend } from '../engine/backend/lmdb-backend.js';
import { flushDurably, foundingConfState } from '../engine/engine-founding.js';
import { type Meter } from '../engine/platform/meter.js';
import { NodeClock } from '../engine/platform/node-clock.js';
import { restartLog } from '../engine/wal/log-restart.js';
import { Wal } from '../engine/wal/wal.js';
import { type FoundingIdentity } from '../options/identity.js';
import { type StorageThreads } from '../start/storage-threads.js';
import { silentLogger as logger } from './restore-target.js';

export interface RestoredStorage {
  /** The member's directory. It contains the snapshot's state at {@link statePath}. */
  readonly folder: string;
  readonly walDir: string | undefined;
  readonly identity: FoundingIdentity;
  /** The last entry in the snapshot. */
  readonly mark: AppliedMark;
  /** Undefined for an exact restore. */
  readonly pending: Omit<PendingRestore, 'index'> | undefined;
}

const instrument = { add() {}, set() {}, observe() {} };
const meter: Meter = {
  counter: () => instrument,
  gauge: () => instrument,
  histogram: () => instrument,
  observed() {},
  observedCounter() {},
};

export function statePath(folder: string): string {
  return join(folder, 'db', 'state.lmdb');
}

/**
 * Founds a new cluster on a snapshot's state. As in any cluster, the founding is the base of the log. Its
 * index follows the snapshot's, because leases remember the index of their grant and expire only after it.
 */
export async function foundOnSnapshot(storage: RestoredStorage, threads: StorageThreads): Promise<void> {
  const { folder, identity, pending } = storage;
  const { disk, flush: flushThread } = threads;
  const clock = new NodeClock();
  const mark = { index: storage.mark.index + 1, term: Math.max(1, storage.mark.term) };
  const confState = foundingConfState({ foundingMembers: identity.members });
  const mapBytes = statSync(statePath(folder)).size + 1024 ** 3;
  const directory = join(folder, 'db');
  const backend = await LmdbBackend.start({ directory, mapBytes, clock, disk, logger, flushThread });
  try {
    ClusterState.reset(backend);
    ClusterState.found(backend, identity.members, confState);
    if (pending !== undefined) RestoreState.prepare(backend, { ...pending, index: mark.index });
    backend.setApplied(mark);
    await flushDurably(backend);
  } finally {
    await backend.close();
  }
  const { clusterId, memberId } = identity;
  const wal = await Wal.open({
    ...{ disk, clock, logger, meter },
    directory: storage.walDir ?? join(folder, 'wal'),
    metadata: { clusterId, memberId },
    create: true,
  });
  try {
    const hardState = { term: mark.term, vote: 0n, commit: mark.index };
    await restartLog(wal, { mark: { ...mark, confState }, hardState });
  } finally {
    await wal.close();
  }
}
