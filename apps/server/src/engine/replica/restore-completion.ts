import { CommandKind } from '../apply/command.js';
import { encodeRestore } from '../apply/commands/restore.js';
import { type PendingRestore } from '../apply/restore-state.js';
import { type StateMachine } from '../apply/state-machine.js';
import { type MvccStore } from '../mvcc/mvcc-store.js';
import { type Clock } from '../platform/clock.js';
import { type Logger } from '../platform/logger.js';
import { type Replica } from './replica.js';

/** Times are Unix milliseconds. */
export interface CompletedRestore {
  readonly at: number;
  /** Undefined for a forced new cluster. */
  readonly backupAt: number | undefined;
}

export interface RestoreOptions {
  /** How long a restored cluster waits before it serves clients. */
  readonly graceMs: number;
  /**
   * Returns an encoded TxnRequest that is applied atomically with the raised revision. Only the leader calls it,
   * and the entry carries the result, so members of all versions apply the same changes.
   */
  readonly changes?: (restore: CompletedRestore, store: Pick<MvccStore, 'range'>) => Uint8Array;
}

/** The revision cannot be raised. The message names the remedy. */
export class RevisionRaiseError extends Error {
  override readonly name = 'RevisionRaiseError';
}

/** Leaves room for 10^15 further writes below 2^53. */
export const raisedRevisionMax = 8e15;

/**
 * The revision with which a restored store continues. The time in microseconds exceeds every revision that
 * the lost cluster issued, even if that cluster was restored from the same file.
 *
 * @throws RevisionRaiseError
 */
export function raisedRevision(current: number, bump: number | undefined, nowMs: number): number {
  const revision = bump === undefined ? Math.floor(nowMs * 1000) : current + bump;
  if (revision > current && revision <= raisedRevisionMax) return revision;
  throw new RevisionRaiseError(
    bump === undefined
      ? `cannot raise revision ${current} to the current time in microseconds (${revision}). Correct this ` +
          "machine's clock, or pass --bump-revision with more than the number of writes that were lost."
      : `cannot raise revision ${current} by ${bump}: the limit is ${raisedRevisionMax}. ` +
          'Pass a smaller --bump-revision.',
  );
}

interface RestoreDependencies {
  readonly replica: Replica;
  readonly machine: StateMachine;
  readonly store: MvccStore;
  readonly clock: Clock;
  readonly logger: Logger;
}

/**
 * Completes a pending restore. The leader waits for the grace period and then proposes the new revision.
 * Members serve once they have applied that entry, so neither a restart nor an election shortens the wait.
 *
 * The period starts when this member first knows a leader. Until the new cluster has a quorum, the old one
 * may still have one and renew leases.
 */
export class RestoreCompletion {
  private graceEndsAt: number | undefined;
  private isProposing = false;

  constructor(
    private readonly parts: RestoreDependencies,
    private readonly options: RestoreOptions = { graceMs: 0 },
  ) {}

  tick(): void {
    const { machine, replica, clock, logger } = this.parts;
    const { pending } = machine.restore;
    if (pending === undefined || replica.leader === 0n) return;
    if (this.graceEndsAt === undefined) {
      const { graceMs } = this.options;
      this.graceEndsAt = clock.now() + graceMs;
      logger.info('restored cluster is waiting for earlier locks to expire before it serves clients', {
        'restore-grace': `${graceMs / 1000}s`,
      });
    }
    if (!replica.leads || this.isProposing || clock.now() < this.graceEndsAt) return;
    this.isProposing = true;
    // The revision is known only after the entries of earlier terms are applied.
    replica.linearizable((error) => {
      if (error === undefined && machine.restore.pending !== undefined) this.propose(pending);
      else this.isProposing = false;
    });
  }

  private propose({ index, bump, backupAt }: PendingRestore): void {
    const { replica, store, clock, logger } = this.parts;
    const at = Math.floor(clock.wall());
    let revision: number;
    try {
      revision = raisedRevision(store.currentRevision, bump, at);
    } catch (error) {
      return replica.fail(error as RevisionRaiseError);
    }
    const changes = this.options.changes?.({ at, backupAt }, store) ?? new Uint8Array(0);
    replica.proposeAsLeader(CommandKind.Restore, encodeRestore({ index, revision, changes }), (error) => {
      this.isProposing = false;
      if (error === undefined) logger.info('restore completed', { revision });
    });
  }
}
