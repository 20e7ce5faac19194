import { type BatchCause } from '../../watch/revision-batch.js';
import { type DocumentView } from '../model/document-view.js';
import { type TrackedNamespace } from '../receiving/tracked-namespace.js';
import { type Validators } from './validators.js';
import {
  appliedParts,
  partialUpdates,
  togetherWith,
  type Update,
  type WholeReleaseContext,
} from './whole-release.js';

export interface AdmissionContext extends WholeReleaseContext {
  readonly validators: Validators;
  /** The view to use when the first one is rejected. */
  readonly fallback: (name: string) => DocumentView | undefined;
  /** Applies the updates that have a view, and records the refusal of the others. */
  readonly commit: (updates: readonly Update[], cause: BatchCause) => void;
  /** Called after a commit that had to wait for validators. */
  readonly validated: () => void;
}

/**
 * Decides which updates reach the application. Without validators it decides at once.
 *
 * Invariants: at most one validation counts, and it has the newest update of every namespace. An update that was
 * rejected together with others is decided again with each later one, which may correct the cause.
 */
export class ReleaseAdmission {
  private readonly pending = new Map<TrackedNamespace, Update>();
  private readonly held = new Map<TrackedNamespace, Update>();
  private cause: BatchCause = 'change';
  private validation: AbortController | undefined;

  constructor(private readonly context: AdmissionContext) {}

  propose(updates: readonly Update[], cause: BatchCause): void {
    if (updates.length === 0 && (this.pending.size === 0 || this.validation !== undefined)) return;
    if (this.pending.size === 0 || cause !== 'change') this.cause = cause;
    for (const update of [...this.held.values(), ...updates]) this.pending.set(update.tracked, update);
    this.held.clear();
    this.close();
    if (this.context.validators.count === 0) return this.commit(this.decided());
    for (const tracked of this.pending.keys()) tracked.isValidating = true;
    // Validators compare namespaces with each other, so the first validation waits for all of them.
    const isComplete = this.context.asked().every((one) => this.pending.has(one) || one.hasOutcome);
    if (isComplete) void this.validate();
  }

  /** A config class is created after the views, so the other parts of the release that it rejects are reverted. */
  revertPartsOf(rejected: TrackedNamespace): void {
    const refusal = togetherWith(rejected.name, rejected.rejection?.message ?? '');
    const reverted = appliedParts(rejected, this.context.asked()).flatMap((tracked): Update[] => {
      const { parts, view } = tracked;
      if (parts === undefined || this.context.fallback(tracked.name) === undefined) return [];
      if (!this.pending.has(tracked)) this.held.set(tracked, { tracked, parts, view });
      // Without a view, the commit uses the fallback.
      tracked.view = undefined;
      tracked.forgetRows(this.context.find);
      return [{ tracked, parts, refusal }];
    });
    if (reverted.length > 0) this.context.commit(reverted, 'change');
  }

  /** Cancels the validation in progress. */
  close(): void {
    this.validation?.abort();
    this.validation = undefined;
  }

  private decided(): readonly Update[] {
    const updates = [...this.pending.values()];
    const partial = partialUpdates(updates, this.context);
    return updates.map((update) => {
      const { tracked, parts } = update;
      const refusal = partial.get(tracked);
      // Holding back the first view would leave the application without any.
      if (refusal === undefined || (tracked.view ?? this.context.fallback(tracked.name)) === undefined)
        return update;
      return { tracked, parts, refusal };
    });
  }

  private async validate(): Promise<void> {
    const { signal } = (this.validation = new AbortController());
    const updates = this.decided();
    const views = this.context
      .asked()
      .flatMap((tracked) => updates.find((update) => update.tracked === tracked)?.view ?? tracked.view ?? []);
    const hasChange = updates.some(({ view }) => view !== undefined);
    const violations = await (hasChange
      ? this.context.validators.run(views, { purpose: 'release', signal })
      : []);
    if (signal.aborted) return;
    this.validation = undefined;
    const rejected = ({ tracked, parts, refusal }: Update): Update => ({
      tracked,
      parts,
      refusal: refusal ?? violations.join('; '),
    });
    this.commit(violations.length === 0 ? updates : updates.map(rejected));
    this.context.validated();
  }

  private commit(updates: readonly Update[]): void {
    for (const { tracked, view } of updates) {
      const proposed = this.pending.get(tracked);
      if (view === undefined && proposed?.view !== undefined) this.held.set(tracked, proposed);
      tracked.isValidating = false;
    }
    // Subscribers may request a namespace during the commit, which proposes again.
    this.pending.clear();
    this.context.commit(updates, this.cause);
  }
}
