import { type Append, entryBytes } from './message.js';
import { type Raft } from './raft.js';
import { type Progress } from './tracker/progress.js';

/** True when `sendAppends` would send an append to this member now. */
export function wantsAppend(raft: Raft, progress: Progress): boolean {
  if (progress.state === 'snapshot') return false;
  if (progress.verify) return true;
  if (progress.isPaused()) return false;
  // The member was sent a snapshot that covers the whole log. Even without entries to send, an append asks it
  // whether it installed the snapshot.
  const isUnsure = progress.state === 'probe' && progress.match < raft.log.lastIndex;
  return isUnsure || progress.next <= raft.log.lastIndex || progress.sentCommit < raft.log.commit;
}

/**
 * Sends the entries that the member lacks, as far as its window allows: one append at a time while probing,
 * several while replicating. If the log no longer holds what the member lacks, the host is asked to send a
 * snapshot. A new commit index alone goes in a `committed` message, which needs no reply.
 */
export function sendAppends(raft: Raft, progress: Progress): void {
  while (wantsAppend(raft, progress)) {
    const { log, id: from, term, config } = raft;
    if (progress.state === 'replicate' && !progress.verify && progress.next > log.lastIndex) {
      progress.sentCommit = log.commit;
      const position = { index: log.commit, entryTerm: log.termAt(log.commit) };
      return raft.outbox.send({ kind: 'committed', from, to: progress.member, term, ...position });
    }
    const previousIndex = progress.next - 1;
    if (progress.needsSnapshot || !log.knows(previousIndex)) {
      if (progress.becomeSnapshot()) raft.snapshots.push({ to: progress.member });
      return;
    }
    const isWindowFull = progress.state === 'replicate' && progress.inflights.isFull();
    const entries = isWindowFull ? [] : log.sliceBytes(progress.next, config.maxMessageBytes);
    const append: Append = {
      kind: 'append',
      from,
      to: progress.member,
      term,
      previousIndex,
      previousTerm: log.termAt(previousIndex),
      entries,
      commit: log.commit,
    };
    let bytes = 0;
    for (const entry of entries) bytes += entryBytes(entry);
    progress.sent(previousIndex + entries.length, bytes, log.commit);
    raft.outbox.send(append);
  }
}

/**
 * How many applied entries stay in memory. Under load, a member that pauses for a moment lacks more than the usual
 * number. They are kept for it, because a snapshot would cost as much as the whole store.
 */
export function entriesToRetain({ config, log, role }: Raft): number {
  let retained = config.retainedEntries;
  for (const { state, match } of role.status().progress) {
    const lacked = log.applied - match;
    const canFollow = state === 'replicate' && log.knows(match) && lacked <= (config.maxRetainedEntries ?? 0);
    if (canFollow) retained = Math.max(retained, lacked);
  }
  return retained;
}
