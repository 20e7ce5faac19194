import { assert } from '../../platform/assert.js';
import { type MemberId } from '../message.js';
import { type Inflights } from './inflights.js';

/**
 * How the leader sends to a member.
 *
 * - `probe`: the leader does not know where the two logs agree. It sends one append at a time to find out.
 * - `replicate`: the leader knows where they agree. It sends appends without waiting for replies, within the
 *   window.
 * - `snapshot`: the leader's log no longer holds what the member needs. No append is sent until the host has
 *   sent a snapshot, or until the member acknowledges enough entries by another way.
 */
export type ProgressState = 'probe' | 'replicate' | 'snapshot';

/**
 * What the leader knows of one member's log, in one term.
 *
 * Invariants: 0 <= match < next; in `probe` the window is empty; in `replicate` everything in (match, next)
 * is on its way; `match` never decreases, because a member acknowledges only durable entries.
 */
export class Progress {
  state: ProgressState = 'probe';
  match = 0;
  /** True when the member asked for a snapshot, because the log alone is not enough for it. */
  needsSnapshot = false;
  /**
   * True from asking the host for a snapshot until the host reports the end of the transfer. It is not asked
   * again meanwhile.
   */
  isSnapshotUnderWay = false;
  /** In `probe`: an append is on its way. The next one waits for its reply, or for that of a heartbeat. */
  probeSent = false;
  /**
   * In `replicate`: `match` did not move between two heartbeat replies, so the last append may be lost. An
   * append is sent to ask.
   */
  verify = false;
  /** True when the member was heard from since the last check-quorum round. */
  recentActive = false;
  /** The value of `recentActive` before the last check-quorum round reset it. */
  previouslyActive = false;
  /** The highest commit index that was sent to the member. */
  sentCommit = 0;
  /** The highest read round that the member has confirmed in this term. */
  readAcknowledged = 0;
  private matchAtHeartbeat = -1;

  constructor(
    readonly member: MemberId,
    public isLearner: boolean,
    public next: number,
    readonly inflights: Inflights,
  ) {
    assert(next >= 1, 'the log begins at index 1');
  }

  isPaused(): boolean {
    switch (this.state) {
      case 'probe':
        return this.probeSent;
      case 'replicate':
        return this.inflights.isFull();
      case 'snapshot':
        return true;
    }
  }

  /**
   * Starts to search for where the logs agree. `reached` is the last entry of a snapshot that was sent to the
   * member.
   */
  becomeProbe(reached = 0): void {
    this.next = Math.max(this.match, reached) + 1;
    this.state = 'probe';
    this.probeSent = false;
    this.verify = false;
    this.inflights.clear();
    this.sentCommit = Math.min(this.sentCommit, this.next - 1);
  }

  becomeReplicate(): void {
    this.state = 'replicate';
    this.next = this.match + 1;
    this.probeSent = false;
    this.verify = false;
    this.inflights.clear();
  }

  /** Returns true when the host is to be asked for a snapshot. */
  becomeSnapshot(): boolean {
    this.state = 'snapshot';
    this.needsSnapshot = false;
    this.probeSent = false;
    this.verify = false;
    this.inflights.clear();
    const isNews = !this.isSnapshotUnderWay;
    this.isSnapshotUnderWay = true;
    return isNews;
  }

  /**
   * The transfer of a snapshot has ended. `index` is the last entry that it holds, 0 when the transfer
   * failed. The leader does not know whether the member installed it, because that reply can be lost. So
   * after the member's next heartbeat reply, it searches for where the logs agree.
   */
  snapshotSent(index: number): void {
    this.isSnapshotUnderWay = false;
    if (this.state !== 'snapshot') return;
    this.becomeProbe(index);
    this.probeSent = true;
  }

  /** An append left. It ends at `lastIndex` (`next - 1` when it is empty) and carries this commit index. */
  sent(lastIndex: number, bytes: number, commit: number): void {
    assert(lastIndex >= this.next - 1, 'appends are sent forward');
    if (this.state === 'replicate') {
      if (lastIndex >= this.next) this.inflights.add(lastIndex, bytes);
      this.next = lastIndex + 1;
    } else {
      this.probeSent = true;
    }
    this.verify = false;
    this.sentCommit = Math.max(this.sentCommit, commit);
  }

  /**
   * The member holds the leader's log up to `index`; `base` is the entry before the leader's log in memory.
   * Returns true when `match` moved.
   */
  acknowledged(index: number, base: number): boolean {
    const isNews = index > this.match;
    if (isNews) {
      this.match = index;
      this.next = Math.max(this.next, index + 1);
    }
    switch (this.state) {
      case 'probe':
        if (isNews || index === this.match) this.becomeReplicate();
        break;
      case 'replicate':
        this.inflights.freeUpTo(index);
        break;
      case 'snapshot':
        if (isNews && this.match >= base) this.becomeReplicate();
        break;
    }
    return isNews;
  }

  /**
   * The member lacks the leader's entry at `previousIndex`; the logs can agree up to `candidate` at most.
   * Returns false when the rejection answers an append other than the last probe.
   */
  rejected(previousIndex: number, candidate: number): boolean {
    if (this.state === 'replicate') {
      if (previousIndex <= this.match) return false;
      this.becomeProbe();
      return true;
    }
    if (this.state === 'snapshot' || this.next - 1 !== previousIndex) return false;
    this.next = Math.max(Math.min(previousIndex, candidate + 1), this.match + 1);
    this.probeSent = false;
    this.sentCommit = Math.min(this.sentCommit, this.next - 1);
    return true;
  }

  /**
   * The member answered a heartbeat. A probe may be sent again, and so may the last append if `match` has not
   * moved.
   */
  heard(lastIndex: number): void {
    this.probeSent = false;
    this.verify =
      this.state === 'replicate' && this.match < lastIndex && this.match === this.matchAtHeartbeat;
    this.matchAtHeartbeat = this.match;
  }
}
