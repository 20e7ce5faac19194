import { type Logger } from '../platform/logger.js';
import { type RawNode } from '../raft/raw-node.js';
import { heirOf } from './leadership-transfer.js';

export interface StepAsideOptions {
  readonly raft: RawNode;
  readonly logger: Logger;
  /** A leader that cannot work for this long must not delay the others. */
  readonly electionMs: number;
}

/**
 * Checks whether this member can do a leader's work in time. Within an election timeout its log must become
 * durable and its ticks must come. Otherwise the leader hands over. If that takes another election timeout,
 * it steps down. So a slow disk or a stalled process does not slow the cluster down.
 *
 * The age of the oldest write that is not durable is found by sampling. One batch is observed until it is
 * durable, and then the newest one. Batches become durable in order, so no older one is missed. This costs
 * only two assignments per write.
 */
export class StepAside {
  /** The last batch that was passed to the disk, and the last one that is durable. */
  written = 0;
  durable = 0;
  private watched = 0;
  private watchedAt = 0;
  private lastTickAt: number | undefined;
  /** When this leader began to hand over, and its term. */
  private begun: { readonly at: number; readonly term: number } | undefined;

  constructor(private readonly parts: StepAsideOptions) {}

  /** A batch was passed to the disk. */
  writing(batch: number): void {
    this.written = batch;
  }

  /** The batch is durable. */
  wrote(batch: number): void {
    this.durable = batch;
  }

  /** Must be called at each tick, after everything that had arrived was passed to the core. */
  tick(nowMs: number): void {
    const { electionMs } = this.parts;
    const gap = nowMs - (this.lastTickAt ?? nowMs);
    this.lastTickAt = nowMs;
    if (this.durable >= this.watched) {
      this.watched = this.written;
      this.watchedAt = nowMs;
    }
    const isDiskStalled = this.durable < this.watched && nowMs - this.watchedAt >= electionMs;
    const reason = isDiskStalled ? 'disk' : gap > electionMs ? 'event loop' : undefined;
    if (reason === undefined && this.begun === undefined) return;
    this.advance(reason, nowMs);
  }

  private advance(reason: string | undefined, nowMs: number): void {
    const { raft, logger, electionMs } = this.parts;
    const { role, term, confState, id } = raft.status();
    const hasOthers = confState.voters.some((voter) => voter !== id);
    if (role !== 'leader' || !hasOthers || (this.begun !== undefined && this.begun.term !== term)) {
      this.begun = undefined;
      return;
    }
    if (this.begun === undefined) {
      const heir = heirOf(raft.status());
      logger.warn('this leader is stalled and transfers leadership', { stalled: reason });
      if (heir === undefined || !raft.transferLeadership(heir)) return raft.stepDown();
      this.begun = { at: nowMs, term };
      return;
    }
    if (nowMs - this.begun.at < electionMs) return;
    this.begun = undefined;
    // The transfer has failed. The leader steps down, unless its disk works again.
    if (reason !== undefined) raft.stepDown();
  }
}
