import { isConclaveError } from '../base/errors.js';
import { type Clock, type Timer } from '../base/runtime.js';
import { type Kv } from '../kv/kv.js';
import { compare, type Comparison, op, type Operation } from '../kv/operations.js';

export interface NotedCheck {
  readonly checkKey: string;
  readonly noteKey: string;
  /** The encoded note, which identifies this process. */
  readonly note: string;
  /** How long the note stays after the response. */
  readonly keepMs: number;
}

/** `declined`: user code has finished, but there is no verdict. `unfinished`: it may still run, or have ended a process. */
export type CheckEnding = 'responded' | 'declined' | 'unfinished';

/**
 * Notes in the store that this instance runs user code with a candidate.
 *
 * Invariants: user code runs only while the note is this process's, so one instance of a group is at risk, however many
 * centers send checks. A note has no lease, and an unfinished check leaves it behind, so it outlasts a crash.
 */
export class CheckNotes {
  private readonly running = new Set<NotedCheck>();
  /** The notes of finished checks, by key. */
  private readonly kept = new Map<string, { readonly timer: Timer; readonly check: NotedCheck }>();
  /** A removal must not overtake the note of a later check. Never rejects. */
  private removals: Promise<unknown> = Promise.resolve();

  constructor(
    private readonly kv: Kv,
    private readonly clock: Clock,
  ) {}

  /** Runs the work, unless the check was withdrawn or another instance has begun. An error counts as `unfinished`. */
  async during(check: NotedCheck, work: () => Promise<CheckEnding>): Promise<void> {
    this.running.add(check);
    try {
      if (!(await this.write(check))) return;
      this.cancelRemoval(check);
      const ending = await work();
      this.running.delete(check);
      if (ending !== 'unfinished') this.removeAfter(ending === 'responded' ? check.keepMs : 0, check);
    } finally {
      this.running.delete(check);
    }
  }

  close(): void {
    for (const { check } of this.kept.values()) this.remove(check);
  }

  private async write({ checkKey, noteKey, note }: NotedCheck): Promise<boolean> {
    await this.removals;
    const isOpen = compare.exists(checkKey);
    const put = op.put(noteKey, note);
    return (
      (await this.commit([isOpen], compare.missing(noteKey), put)) ||
      this.commit([isOpen], compare.value(noteKey).equals(note), put)
    );
  }

  private removeAfter(ms: number, check: NotedCheck): void {
    this.cancelRemoval(check);
    if (ms === 0) return this.remove(check);
    this.kept.set(check.noteKey, { check, timer: this.clock.setTimer(ms, () => this.remove(check)) });
  }

  private cancelRemoval({ noteKey }: NotedCheck): void {
    this.kept.get(noteKey)?.timer.cancel();
    this.kept.delete(noteKey);
  }

  /** If this fails, the candidate's next check comes to this instance, and removes the note then. */
  private remove(check: NotedCheck): void {
    const { noteKey, note } = check;
    this.cancelRemoval(check);
    if ([...this.running].some((other) => other.noteKey === noteKey)) return;
    const removal = this.commit([], compare.value(noteKey).equals(note), op.delete(noteKey));
    this.removals = Promise.allSettled([this.removals, removal]).then(() => undefined);
  }

  /** @param ofNote omitted for credentials that may write reports, but not read them. */
  private async commit(
    conditions: readonly Comparison[],
    ofNote: Comparison,
    operation: Operation,
  ): Promise<boolean> {
    const send = async (...all: readonly Comparison[]): Promise<boolean> => {
      const transaction = this.kv.txn().if(...all);
      return (await transaction.do(operation).commit()).succeeded;
    };
    try {
      return await send(...conditions, ofNote);
    } catch (error) {
      if (!isConclaveError(error) || error.reason !== 'PermissionDenied') throw error;
      return send(...conditions);
    }
  }
}
