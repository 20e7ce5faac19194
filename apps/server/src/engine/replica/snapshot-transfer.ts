import { type Backend } from '../backend/backend.js';
import { flushUnlessFull } from '../backend/flush-unless-full.js';
import { AssertionError } from '../platform/assert.js';
import { type Clock, type Timer } from '../platform/clock.js';
import { type Disk } from '../platform/disk.js';
import { type Logger } from '../platform/logger.js';
import { type ConfState, type MemberId } from '../raft/message.js';
import { type RawNode } from '../raft/raw-node.js';
import { SnapshotError } from '../snapshot/snapshot-error.js';
import { ConfigurationHistory } from './configuration-history.js';
import { type LogCut } from './log-cut.js';
import { type PeerTransport, ReceiverFullError } from './peer-transport.js';
import { type DataChecks } from './replica-listener.js';
import { isLackOfSpace, isStorageFailure } from './storage-failure.js';

/**
 * The entries behind a snapshot are kept for this long after it has arrived, because its receiver asks for
 * them next.
 */
const holdMs = 30_000;
/** When this member has no room for the copy of a snapshot, it does not make another for this long. */
const noSpacePauseMs = 2_000;
/** A receiver can stay full for days. Copies for it may take about this fraction of the leader's time. */
const fullReceiverDuty = 0.1;

export interface SnapshotTransferDependencies {
  readonly raft: RawNode;
  readonly backend: Backend;
  readonly transport: PeerTransport;
  readonly disk: Disk;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly logCut: LogCut;
  readonly checks: () => Pick<DataChecks, 'compare' | 'copyFor'>;
  /** A directory of this member for temporary copies. */
  readonly spoolDirectory: string;
  /** Called after the core was told something, so that a turn follows. */
  readonly wake: () => void;
  readonly fail: (error: Error) => void;
}

/**
 * Sends snapshots to members that need entries which the log no longer has. The backend writes a copy of its
 * state at a flushed boundary. The copy is sent and then removed. The member works normally meanwhile.
 *
 * Invariant: only one snapshot is copied and sent at a time.
 */
export class SnapshotTransfer {
  private readonly waiting: MemberId[] = [];
  /** The member that is getting a snapshot. */
  private receiver: MemberId | undefined;
  private isStopped = false;
  private holding: Timer | undefined;
  private readonly retries = new Map<MemberId, Timer>();
  private readonly configurations: ConfigurationHistory;

  constructor(private readonly parts: SnapshotTransferDependencies) {
    const { raft, backend } = parts;
    this.configurations = new ConfigurationHistory(backend.applied.index, raft.status().confState);
  }

  /** The configuration came into force with the entry at `index`. */
  configured(index: number, confState: ConfState): void {
    this.configurations.add(index, confState);
    // A copy in progress has the state that was flushed when it began, so older configurations may still be
    // needed.
    if (this.receiver === undefined) this.configurations.forgetBefore(this.parts.backend.flushed.index);
  }

  /** Removes the files that a crash left in the spool directory. */
  async clearSpool(): Promise<void> {
    const { disk, spoolDirectory } = this.parts;
    try {
      await disk.makeDirectory(spoolDirectory);
      for (const name of await disk.list(spoolDirectory)) await disk.remove(`${spoolDirectory}/${name}`);
    } catch (error) {
      this.failed('the spool of snapshots could not be cleared', error);
    }
  }

  /** The core requested this transfer and must be told of its end. */
  send(to: MemberId): void {
    this.waiting.push(to);
    this.sendNext();
  }

  /** The member itself requested this transfer. It asks again when nothing arrives. */
  offer(to: MemberId): void {
    if (this.receiver !== to && !this.waiting.includes(to) && !this.retries.has(to)) this.send(to);
  }

  stop(): void {
    this.isStopped = true;
    for (const retry of this.retries.values()) retry.cancel();
    this.holding?.cancel();
  }

  private sendNext(): void {
    if (this.receiver !== undefined || this.isStopped) return;
    const to = this.waiting.shift();
    if (to === undefined) return;
    this.receiver = to;
    void this.sendTo(to).then(() => {
      this.receiver = undefined;
      this.sendNext();
    });
  }

  private async sendTo(to: MemberId): Promise<void> {
    const { raft, transport, backend, logger, disk, spoolDirectory, clock, logCut, wake } = this.parts;
    const path = `${spoolDirectory}/to-${to.toString(16)}`;
    const began = clock.now();
    let isWritten = false;
    try {
      await disk.makeDirectory(spoolDirectory);
      await this.parts.checks().compare(to);
      // When the snapshot has arrived, the log must still have the entries behind it.
      this.hold(backend.applied.index);
      await flushUnlessFull(backend, clock, () => this.isStopped);
      const { mark, bytes } = await this.parts.checks().copyFor(to, path);
      isWritten = true;
      const { term } = raft.status();
      await transport.sendSnapshot(to, term, {
        ...mark,
        confState: this.configurations.at(mark.index),
        path,
      });
      const tookMs = Math.round(clock.now() - began);
      logger.info('sent the snapshot to a member', { to: to.toString(16), index: mark.index, bytes, tookMs });
      if (!this.isStopped) raft.snapshotSent(to, mark);
    } catch (error) {
      if (error instanceof AssertionError) this.parts.fail(error);
      const reason = error instanceof Error ? error.message : String(error);
      logger.warn('the snapshot could not be sent to a member; retrying', {
        to: to.toString(16),
        reason,
      });
      if (isLackOfSpace(error)) await new Promise<void>((resolve) => clock.after(noSpacePauseMs, resolve));
      if (error instanceof ReceiverFullError || error instanceof SnapshotError)
        this.retryLater(to, clock.now() - began);
      else if (!this.isStopped) raft.snapshotSent(to, undefined);
    }
    this.holding = clock.after(holdMs, () => logCut.release());
    if (isWritten) {
      await disk
        .remove(path)
        .catch((error: unknown) => this.failed('a sent snapshot could not be removed', error));
    }
    if (!this.isStopped) wake();
  }

  /** The core requests the next transfer once it knows of the failure. Other members get theirs meanwhile. */
  private retryLater(to: MemberId, tookMs: number): void {
    const { clock, raft } = this.parts;
    if (this.isStopped || this.retries.has(to)) return;
    const retry = clock.after(Math.max(noSpacePauseMs, tookMs / fullReceiverDuty), () => {
      this.retries.delete(to);
      raft.snapshotSent(to, undefined);
    });
    this.retries.set(to, retry);
  }

  private failed(what: string, error: unknown): void {
    if (isStorageFailure(error)) return this.parts.fail(error);
    this.parts.logger.warn(what, { reason: error instanceof Error ? error.message : String(error) });
  }

  private hold(index: number): void {
    this.holding?.cancel();
    this.parts.logCut.holdAfter(index);
  }
}
