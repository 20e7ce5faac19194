import { type Integrity } from '../apply/chains.js';
import { type Backend } from '../backend/backend.js';
import { assert } from '../platform/assert.js';
import { type Clock, type Timer } from '../platform/clock.js';
import { type Disk } from '../platform/disk.js';
import { type Logger } from '../platform/logger.js';
import { type MemberId } from '../raft/message.js';
import { type RawNode, type SnapshotInstall } from '../raft/raw-node.js';
import { SnapshotError } from '../snapshot/snapshot-error.js';
import { type Wal } from '../wal/wal.js';
import { type ApplyQueue } from './apply-queue.js';
import { type LogCut } from './log-cut.js';
import { type PeerMessage } from './peer-message.js';
import { type ReceivedSnapshot } from './peer-transport.js';
import { type DataChecks } from './replica-listener.js';
import { isLackOfSpace, isStorageFailure } from './storage-failure.js';

/**
 * After a snapshot could not be stored, this member waits this long before it lets the leader send another.
 */
const pauseMs = 2_000;

export interface SnapshotInstallDependencies {
  readonly memberId: MemberId;
  readonly raft: RawNode;
  readonly backend: Backend;
  readonly wal: Wal;
  readonly clock: Clock;
  readonly disk: Disk;
  readonly logger: Logger;
  readonly logCut: LogCut;
  readonly checks: () => DataChecks;
  /** Takes all work from the consensus core and does it now. */
  readonly turn: () => void;
  /** The entries that wait to be applied. */
  readonly queue: ApplyQueue;
  /** The result of comparing this member with the others. */
  readonly integrity: () => Integrity;
  /**
   * Called when the snapshot has replaced the rows of the backend. Components that keep parts of them in
   * memory read them again.
   */
  readonly replaced: (state: SnapshotInstall) => void;
  readonly resumed: () => void;
  /** Called when the snapshot does not fit on the disk. */
  readonly noSpace: () => void;
  readonly fail: (error: Error) => void;
}

/**
 * Installs a snapshot from the leader. The steps that may fail without harm come first: the snapshot is
 * copied into the backend's directory and checked, and the consensus core does not know of it yet. Once the
 * core has accepted it, there is no way back. Then the backend is replaced first and the log is restarted
 * second. After a crash between the two, the backend is ahead of its log, and the next start recognises the
 * reason.
 *
 * A snapshot that is damaged or does not fit on the disk is dropped. The member continues with its present
 * state, and the leader sends another snapshot later.
 *
 * If this member's state is in doubt, it is replaced even though the log goes beyond the snapshot. The log
 * stays, because this member must keep the entries that it acknowledged. If the log is in doubt, too, its
 * entries up to the snapshot are dropped.
 *
 * Invariant: only one snapshot is installed at a time. Others that arrive meanwhile are dropped, and the
 * leader asks again.
 */
export class SnapshotInstallation {
  private received: ReceivedSnapshot | undefined;
  /**
   * True when the core has accepted the snapshot, or when the state that it replaces was given up. The member
   * cannot continue without the snapshot then.
   */
  private isBegun = false;
  private isStaging = false;
  /** The membership changes up to the snapshot that damage has kept this member from applying. */
  private skippedChanges = 0;
  /** Runs after a snapshot could not be stored. */
  private pause: Timer | undefined;
  /** The applied index at which a snapshot did not fit on the disk. */
  private noSpaceAt: number | undefined;

  constructor(private readonly parts: SnapshotInstallDependencies) {}

  get isBusy(): boolean {
    return this.received !== undefined;
  }

  /** True from a snapshot that did not fit on the disk until the member makes progress again. */
  get lacksSpace(): boolean {
    return this.noSpaceAt === this.parts.backend.applied.index;
  }

  /**
   * True when a message must be dropped. That applies to entries while a snapshot is being installed, and for
   * a while after an install has failed. To refuse entries would make the leader send another snapshot, and
   * nobody knows yet which entries the log will need after this one.
   */
  ignores({ kind }: PeerMessage): boolean {
    return (this.isStaging || this.pause !== undefined) && kind === 'append';
  }

  /** A snapshot has arrived completely. The core decides whether it is needed. */
  arrived(state: ReceivedSnapshot): void {
    const { raft } = this.parts;
    if (this.received !== undefined) return this.discard(state);
    this.received = state;
    if (raft.lacks(state.index, state.term)) return this.run(state, () => this.install(state));
    this.tellCore(state);
    if (this.replacesDoubted(state)) this.run(state, () => this.exchange(state));
    else this.done();
  }

  /** The core has accepted the snapshot that arrived. */
  begin({ index }: SnapshotInstall): void {
    assert(
      this.received?.index === index,
      `the snapshot at entry ${index} that the core has taken is the one that arrived`,
    );
    this.isBegun = true;
    this.parts.queue.abandon();
  }

  private tellCore({ from, senderTerm: term, index, term: snapshotTerm, confState }: ReceivedSnapshot): void {
    const { raft, turn, memberId } = this.parts;
    raft.step({ kind: 'snapshot', from, to: memberId, term, index, snapshotTerm, confState });
    turn();
  }

  /**
   * Replaces a state in doubt. Returns false when the state is not in doubt, or when the snapshot is too old
   * for that; another one is then requested.
   */
  private replacesDoubted({ index }: ReceivedSnapshot): boolean {
    const { integrity, queue, backend } = this.parts;
    return integrity() !== 'sound' && index > backend.applied.index && queue.holds(index);
  }

  private run(state: ReceivedSnapshot, work: () => Promise<void>): void {
    work().catch((error: unknown) => this.failed(state, error));
  }

  private async install(state: ReceivedSnapshot): Promise<void> {
    const { raft, backend, wal, logger, logCut, replaced, resumed } = this.parts;
    const { index, term, confState, path } = state;
    const isTaken = (): boolean => {
      this.tellCore(state);
      return this.isBegun;
    };
    logger.info('installing a snapshot from the leader', { index, term });
    this.isStaging = true;
    await this.parts.checks().admit(state);
    await backend.install(path, { index, term }, () => replaced({ index, term, confState }), isTaken);
    await new Promise<void>((resolve) => wal.restartAfter({ index, term, confState }, resolve));
    logCut.restarted(index);
    raft.installed(index);
    this.done();
    resumed();
    logger.info('installed a snapshot from the leader', { index, term });
  }

  private async exchange(state: ReceivedSnapshot): Promise<void> {
    const { backend, logCut, logger, integrity, replaced, resumed, raft } = this.parts;
    const { index, term, confState, path } = state;
    const was = integrity();
    logger.info('replacing diverged or damaged state with a snapshot from the leader', { index, term });
    const isTaken = (): boolean => this.skipTo(state);
    const installed = (): void => {
      if (this.skippedChanges > 0) raft.skipConfChanges(this.skippedChanges, confState);
      replaced({ index, term, confState });
    };
    await this.parts.checks().admit(state);
    await backend.install(path, { index, term }, installed, isTaken);
    raft.applied(index);
    if (was === 'log-differs') await new Promise<void>((resolve) => logCut.forget({ index, term }, resolve));
    this.done();
    resumed();
  }

  /** Gives up the state that is to be replaced. Returns false when the snapshot is not needed any more. */
  private skipTo({ index }: ReceivedSnapshot): boolean {
    const { queue, raft } = this.parts;
    const { last, skippedChanges } = queue.skipTo(index);
    this.skippedChanges = skippedChanges;
    if (last > 0) raft.applied(last);
    this.isBegun = last !== index;
    return this.isBegun;
  }

  /** The snapshot could not be stored, and nothing was changed, so it is dropped. */
  private failed({ index, term }: ReceivedSnapshot, error: unknown): void {
    const { fail, logger, noSpace, clock } = this.parts;
    const isHarmless = isLackOfSpace(error) || error instanceof SnapshotError;
    if (this.isBegun || !isHarmless) return fail(error instanceof Error ? error : new Error(String(error)));
    const { message: reason } = error;
    logger.warn('a snapshot from the leader was not installed; waiting for another', {
      index,
      term,
      reason,
    });
    if (isLackOfSpace(error)) {
      this.noSpaceAt = this.parts.backend.applied.index;
      noSpace();
    }
    if (this.isStaging) this.pause ??= clock.after(pauseMs, () => (this.pause = undefined));
    this.done();
  }

  private done(): void {
    const { received } = this;
    this.received = undefined;
    this.isBegun = false;
    this.isStaging = false;
    if (received !== undefined) this.discard(received);
  }

  private discard({ path }: ReceivedSnapshot): void {
    this.parts.disk.remove(path).catch((error: unknown) => {
      if (isStorageFailure(error)) return this.parts.fail(error);
      const reason = error instanceof Error ? error.message : String(error);
      this.parts.logger.warn('a received snapshot could not be removed', { path, reason });
    });
  }
}
