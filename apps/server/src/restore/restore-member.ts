import { existsSync } from 'node:fs';
import { dirname } from 'node:path';
import { makeFolder } from '../engine/platform/make-folder.js';
import { raisedRevision } from '../engine/replica/restore-completion.js';
import { writeIdentity } from '../start/identity-file.js';
import { StorageThreads } from '../start/storage-threads.js';
import { OnceRecord } from './once-record.js';
import { type RestorePlan } from './restore-plan.js';
import { buildMember, contentsOf, requireEmpty } from './restore-target.js';
import { type RestoredIdentity, restoredIdentity } from './restored-identity.js';
import { foundOnSnapshot, statePath } from './restored-storage.js';
import { type Progress } from './saved-snapshot.js';
import { readContents, type SnapshotContents } from './snapshot-contents.js';
import { openSnapshot, type SnapshotSource } from './snapshot-source.js';

export interface RestoreContext {
  readonly progress: Progress;
  /** Unix milliseconds. */
  readonly now: () => number;
}

export interface RestoredMember {
  readonly kind: 'restored';
  readonly contents: SnapshotContents;
  readonly identity: RestoredIdentity;
  /** The file's modification time if the snapshot records no time. */
  readonly backupAt: number;
}

/** Only with `--once`. */
export type SkippedRestore =
  | { readonly kind: 'not-empty' }
  | { readonly kind: 'already-restored'; readonly record: string };

/**
 * Creates a member's data directory from a snapshot. The target and the file are checked before anything is
 * written.
 *
 * @throws RestoreError, RevisionRaiseError, and errors of the file system. The target is then as before.
 */
export async function restoreMember(
  file: string,
  plan: RestorePlan,
  context: RestoreContext,
): Promise<RestoredMember | SkippedRestore> {
  const record = plan.isOnce ? new OnceRecord(file, plan.name) : undefined;
  if (record !== undefined && contentsOf(plan.dataDir).length > 0) return { kind: 'not-empty' };
  if (record?.exists === true && !existsSync(file)) return { kind: 'already-restored', record: record.path };
  requireEmpty(plan);
  // The threads start while the file is verified.
  const threads = new StorageThreads();
  try {
    const snapshot = await openSnapshot(file, context.progress, plan.skipHashCheck);
    if (record?.has(snapshot.digest) === true) return { kind: 'already-restored', record: record.path };
    record?.requireWritable();
    const restored = await buildMember(plan, (folder, scratch) =>
      fill({ folder, scratch }, snapshot, plan, { ...context, threads }),
    );
    await record?.add(snapshot.digest);
    return restored;
  } finally {
    await threads.close();
  }
}

async function fill(
  { folder, scratch }: { readonly folder: string; readonly scratch: string },
  snapshot: SnapshotSource,
  plan: RestorePlan,
  { progress, now, threads }: RestoreContext & { readonly threads: StorageThreads },
): Promise<RestoredMember> {
  const state = statePath(folder);
  makeFolder(dirname(state), 0o700);
  await (await snapshot.load(scratch)).extract(state, progress);
  const contents = await readContents(state, plan.allowsDamage);
  const backupAt = contents.origin?.takenAt ?? snapshot.modifiedAt;
  const bump = typeof plan.revision === 'number' ? plan.revision : undefined;
  const pending = plan.revision === 'exact' ? undefined : { bump, backupAt };
  // The leader reads its own clock later. This reports a wrong clock while it is easy to act on.
  if (pending !== undefined) raisedRevision(contents.revision, bump, now());
  const identity = restoredIdentity(plan, snapshot.digest, contents);
  await foundOnSnapshot({ folder, walDir: plan.walDir, identity, mark: contents.mark, pending }, threads);
  const { clusterId, memberId, members } = identity;
  // A clone has no former cluster, and must not contact the original.
  const formerPeerUrls = plan.clusterId === 'new' ? [] : contents.members.flatMap(({ peerURLs }) => peerURLs);
  writeIdentity(folder, {
    clusterId,
    memberId,
    clusterToken: plan.token,
    foundingMembers: members,
    formerPeerUrls,
  });
  return { kind: 'restored', contents, identity, backupAt };
}
