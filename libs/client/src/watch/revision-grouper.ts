import { type mvccpb } from '@conclave/protocol';

/** All events of one revision. */
export interface RevisionEvents {
  readonly revision: bigint;
  readonly events: readonly mvccpb.Event[];
}

/**
 * Groups events by revision, and gives out only complete revisions. A revision is complete when an event of
 * another one follows, or when a response ends that is not a fragment of a longer one.
 *
 * Invariant: all held events have the revision `revision`. After a response that is no fragment, none are
 * held.
 */
export class RevisionGrouper {
  private revision = 0n;
  private held: mvccpb.Event[] = [];

  /** True while the last response was a fragment, so that its last revision may continue in the next one. */
  get isInside(): boolean {
    return this.held.length > 0;
  }

  /** Adds the events of one response, in their order. Returns the revisions that are complete now. */
  push(events: readonly mvccpb.Event[], fragment: boolean): readonly RevisionEvents[] {
    const complete: RevisionEvents[] = [];
    for (const event of events) {
      const revision = event.kv?.mod_revision ?? 0n;
      if (revision !== this.revision) this.flush(complete);
      this.revision = revision;
      this.held.push(event);
    }
    if (!fragment) this.flush(complete);
    return complete;
  }

  /**
   * Drops an unfinished revision, because its stream was lost. The next stream delivers the whole revision
   * again.
   */
  reset(): void {
    this.held = [];
    this.revision = 0n;
  }

  private flush(complete: RevisionEvents[]): void {
    if (this.held.length === 0) return;
    complete.push({ revision: this.revision, events: this.held });
    this.held = [];
  }
}
