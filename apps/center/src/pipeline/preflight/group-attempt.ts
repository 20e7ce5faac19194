import { compare } from '@conclave/client';
import { checkNotesPrefix, type VerdictRow } from '@conclave/config-model';
import { BehaviorSubject, filter, firstValueFrom, merge, type Observable, type Subscription } from 'rxjs';
import { type CenterClock } from '../../platform/runtime/runtime.js';
import { after } from '../../platform/runtime/timing.js';
import { type BegunChecks, isSameProcess, type Note, noteIdsOf } from './begun-checks.js';
import { type CheckExchange, type CheckRequest } from './check-exchange.js';
import { type GroupTarget, type InstanceGroup } from './instance-groups.js';
import { hasResponded, type OpenCheck } from './open-check.js';

/** An instance that has not begun by then can be replaced. */
const beginMs = 1_000;
/** The note of a dry run outlasts the response, because work that a validator has started can still end the process. */
const dryRunNoteMs = 3_000;

export interface AttemptOptions {
  readonly waitMs: number;
  /** The further wait for the report of a silent instance to end. */
  readonly endingWaitMs: number;
  readonly isDryRun: boolean;
  /** Forgets that an instance has ended during an earlier check. */
  readonly isRepeated: boolean;
}

export interface AttemptContext extends AttemptOptions {
  readonly request: CheckRequest;
  readonly candidateId: string;
  readonly check: OpenCheck;
  readonly exchange: CheckExchange;
  readonly begun: BegunChecks;
  readonly clock: CenterClock;
}

export type GroupResponse =
  | { readonly kind: 'verdict'; readonly target: GroupTarget; readonly verdict: VerdictRow }
  /** `isRemembered`: the instance went missing, but was failing before the check. */
  | { readonly kind: 'silent'; readonly begunBy?: string; readonly isRemembered?: true }
  | { readonly kind: 'ended'; readonly begunBy: string };

/**
 * Gets one group's response to a candidate.
 *
 * Invariants: one instance has the check at a time. While the group has a note, only the note's process gets the check,
 * and none does after that process has gone missing. If it was already failing, that holds only for dry runs.
 */
export class GroupAttempt {
  private readonly noteIds: ReturnType<typeof noteIdsOf>;
  private readonly noteKey: string;
  private readonly isOverdue = new BehaviorSubject(false);
  private readonly overdue$ = this.isOverdue.pipe(filter(Boolean));
  /** Begins once the first instance has the check, so that a slow write does not use up the time for a response. */
  private deadline: Subscription | undefined;
  private untried: readonly GroupTarget[];

  constructor(
    private readonly context: AttemptContext,
    private readonly group: InstanceGroup,
  ) {
    this.noteIds = noteIdsOf(context.candidateId, group);
    this.noteKey = checkNotesPrefix(context.request) + this.noteIds.ofGroup;
    this.untried = group.targets;
  }

  /** @param notes those of the app. */
  async run(notes: readonly Note[]): Promise<GroupResponse> {
    const { begun, request, isDryRun, isRepeated } = this.context;
    const prefix = checkNotesPrefix(request) + this.noteIds.ofBuild;
    let first: GroupTarget | undefined;
    for (const note of notes.filter(({ key }) => key.startsWith(prefix))) {
      const found = await begun.processOf(note);
      if (found === 'missing' && !isRepeated) {
        const response = await this.responseOfMissing(note);
        if (response.kind === 'ended' || isDryRun) return response;
      }
      if (typeof found === 'string') await begun.remove(note);
      else if (note.key === this.noteKey) first = found;
    }
    const last = await this.askInTurn(first);
    if (last === undefined) return { kind: 'silent' };
    return this.verdictOf(last) ?? this.explainSilence(last);
  }

  /** Returns the instance that had the check last. */
  private async askInTurn(first: GroupTarget | undefined): Promise<GroupTarget | undefined> {
    try {
      let target = first ?? this.untried[0];
      while (target !== undefined) {
        const next = await this.ask(target);
        if (next === undefined) break;
        target = next;
      }
      return target;
    } finally {
      this.deadline?.unsubscribe();
    }
  }

  /** Returns the next instance if it has withdrawn the check from this one. */
  private async ask(target: GroupTarget): Promise<GroupTarget | undefined> {
    const { check, clock, isDryRun, waitMs } = this.context;
    this.untried = this.untried.filter(({ name }) => name !== target.name);
    await check.send([target], { id: this.noteIds.ofGroup, keepMs: isDryRun ? dryRunNoteMs : 0 });
    this.deadline ??= after(clock, waitMs).subscribe(() => this.isOverdue.next(true));
    const over$ = merge(check.response$(target), this.overdue$);
    const isOver = (): boolean => this.isOverdue.value || hasResponded(check.verdicts, target);
    for (;;) {
      await firstValueFrom(merge(over$, after(clock, beginMs)));
      if (isOver()) return undefined;
      const note = await this.note();
      const next = await this.successorOf(target, note, over$);
      if (isOver()) return undefined;
      const hasNotBegun = compare.modRevision(this.noteKey).equals(note?.modRevision ?? 0n);
      if (next !== undefined && (await check.withdraw([target], [hasNotBegun]))) return next;
    }
  }

  private async successorOf(
    target: GroupTarget,
    note: Note | undefined,
    limit$: Observable<unknown>,
  ): Promise<GroupTarget | undefined> {
    const { exchange, begun, request } = this.context;
    if (note === undefined)
      return this.untried.length === 0 ? undefined : exchange.ping(request, this.untried, limit$);
    if (isSameProcess(note, target)) return undefined;
    // A concurrent check has chosen another instance.
    const found = await begun.processOf(note);
    return typeof found === 'string' ? undefined : found;
  }

  private verdictOf(target: GroupTarget): GroupResponse | undefined {
    const verdict = this.context.check.verdicts.get(target.name);
    return verdict && { kind: 'verdict', target, verdict };
  }

  /** Distinguishes a slow validator from a crash, so that the release does not go ahead and end the other instances. */
  private async explainSilence(target: GroupTarget): Promise<GroupResponse> {
    const { exchange, begun, check, request, clock, endingWaitMs } = this.context;
    const note = await this.note();
    if (note === undefined) return { kind: 'silent' };
    if (endingWaitMs > 0) {
      const limit$ = merge(check.response$(target), begun.ending$(note), after(clock, endingWaitMs));
      await exchange.ping(request, [{ name: note.instance, instanceId: note.instanceId }], limit$);
    }
    const isMissing = (await begun.processOf(note)) === 'missing';
    const silence = { kind: 'silent', begunBy: note.instance } as const;
    return this.verdictOf(target) ?? (isMissing ? this.responseOfMissing(note) : silence);
  }

  /** A failing instance may have crashed anyway, and must not block the release that repairs it. */
  private async responseOfMissing(note: Note): Promise<GroupResponse> {
    const begunBy = note.instance;
    return (await this.context.begun.wasHealthy(note))
      ? { kind: 'ended', begunBy }
      : { kind: 'silent', begunBy, isRemembered: true };
  }

  private note(): Promise<Note | undefined> {
    const { env, app } = this.context.request;
    return this.context.begun.get({ env, app }, this.noteKey);
  }
}
