import { Buffer } from 'node:buffer';
import { mkdtemp, rm, symlink } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { type etcdserverpb } from '@conclave/protocol';
import { ClusterState } from '../engine/apply/cluster-state.js';
import { AuthState } from '../engine/auth/auth-state.js';
import { type AppliedMark, type Backend } from '../engine/backend/backend.js';
import { inspectLmdb } from '../engine/backend/lmdb-inspection.js';
import { type SnapshotOrigin } from '../engine/backend/snapshot-origin.js';
import { summarize } from '../engine/damage/findings.js';
import { findDamage } from '../engine/damage/row-scan.js';
import { MvccStore } from '../engine/mvcc/mvcc-store.js';
import { hasCenterData } from './center-changes.js';
import { RestoreError } from './restore-error.js';
import { type SnapshotSource } from './snapshot-source.js';

export interface SnapshotContents {
  readonly mark: AppliedMark;
  /** Undefined for snapshots of etcd, and of releases up to 6c23ad2. */
  readonly origin: SnapshotOrigin | undefined;
  readonly revision: number;
  readonly keys: number;
  readonly leases: number;
  readonly users: number;
  readonly isAuthEnabled: boolean;
  readonly members: readonly etcdserverpb.Member[];
  readonly hasRemovedMembers: boolean;
  readonly hasCenterData: boolean;
  /** The fingerprints of the master keys that the config center's secrets need. */
  readonly masterKeys: readonly string[];
}

/** Reads a snapshot, which may be on a read-only volume. */
export async function readSnapshotContents(source: SnapshotSource): Promise<SnapshotContents> {
  const folder = await mkdtemp(join(tmpdir(), 'conclave-snapshot-'));
  try {
    const { path } = await source.load(folder);
    // LMDB creates its lock file next to the link.
    await symlink(resolve(path), join(folder, 'state'));
    return await readContents(join(folder, 'state'));
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}

/** Reads an LMDB file in a writable directory, and verifies its rows. @throws RestoreError */
export function readContents(path: string, allowsDamage = false): Promise<SnapshotContents> {
  return inspectLmdb(path, ({ rows, mark, origin }) => {
    const problems = allowsDamage ? [] : findDamage(rows);
    if (problems.length > 0)
      throw new RestoreError(
        `The snapshot has damaged rows: ${summarize(problems)}. Use another backup. If there is none, restore this one with --allow-damaged.`,
      );
    // The constructors only read.
    const store = MvccStore.open(rows as Backend);
    const { currentRevision, liveKeys } = store;
    const cluster = new ClusterState(rows as Backend);
    const auth = new AuthState(rows as Backend);
    return {
      mark,
      origin,
      revision: currentRevision,
      keys: liveKeys,
      leases: rows.count('lease', '', undefined),
      users: auth.userNames.length,
      isAuthEnabled: auth.isEnabled,
      members: cluster.members,
      hasRemovedMembers: cluster.removedCount > 0,
      hasCenterData: hasCenterData(store),
      masterKeys: masterKeysOf(store),
    };
  });
}

/** The row is that of @conclave/config-model, which a member does not load. */
function masterKeysOf(store: MvccStore): readonly string[] {
  const row = store.get('/conclave/meta/keys/_master');
  return (
    (row &&
      Buffer.from(row.value)
        .toString()
        .match(/\bmk-[0-9a-f]{16}\b/g)) ??
    []
  );
}
