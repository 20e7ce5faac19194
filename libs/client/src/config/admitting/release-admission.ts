import { Stop } from '../../base/stop.js';
import { type BatchCause } from '../../watch/revision-batch.js';
import { type ConfigSettings, shownName } from '../model/config-options.js';
import { type DocumentView } from '../model/document-view.js';
import {
  type DocumentLayers,
  documentOrRejection,
  inputsOf,
  isSameInput,
} from '../receiving/effective-document.js';
import { type TrackedNamespace } from '../receiving/tracked-namespace.js';
import {
  AdmissionState,
  type ClassRejection,
  reasonsOf,
  type RegisteredClass,
  type RequestedNamespace,
  unparsedBases,
  type Update,
} from './admission-state.js';
import {
  type Candidate,
  type Converted,
  convert,
  type Decision,
  evaluate,
  isOnKeptRelease,
  isOverrideEdited,
  viewsAmong,
  type ViewsByNamespace,
} from './evaluation.js';
import { type Fallbacks } from './fallbacks.js';
import { type Validators } from './validators.js';
import {
  appliedParts,
  differs,
  togetherWith,
  wholeReleases,
  type WholeReleaseContext,
} from './whole-release.js';
import { identityOf } from './wrapper-check.js';

/** Everything that changes at one moment. Namespaces are named `app/namespace`. */
export interface ViewChange {
  /** The views that the validators have accepted, even if a config class rejects one. */
  readonly views: ReadonlyMap<string, DocumentView>;
  readonly accepted: ReadonlyMap<string, DocumentView>;
  readonly values: ReadonlyMap<RegisteredClass, Converted>;
  /** True when the accepted views replace those that a starting application has had, as if they were its first. */
  readonly isReturn: boolean;
  readonly cause: BatchCause;
}

export interface AdmissionContext extends Pick<WholeReleaseContext, 'find'> {
  readonly settings: ConfigSettings;
  readonly validators: Validators;
  /** False while the application is starting, so that its readers may still return to the cache. */
  readonly isServing: () => boolean;
  readonly fallbacks: Fallbacks;
  readonly classesOf: (name: string) => readonly RegisteredClass[];
  /** Called after every decision. The new state is in place. */
  readonly committed: (change: ViewChange) => void;
}

/**
 * Owns what each requested namespace has received, accepted and rejected. Without validators it decides at once.
 *
 * Invariants: at most one validation counts, and it has the newest inputs of every namespace. Inputs that were
 * rejected together with others are decided again with each later update, which may correct the cause.
 */
export class ReleaseAdmission {
  private readonly states = new Map<string, AdmissionState>();
  readonly requested: ReadonlyMap<string, RequestedNamespace> = this.states;
  private cause: BatchCause = 'change';
  private validation: Stop | undefined;

  constructor(private readonly context: AdmissionContext) {}

  add(watch: TrackedNamespace): RequestedNamespace {
    const state = new AdmissionState(watch.name, watch, () => this.context.classesOf(watch.name));
    this.states.set(watch.name, state);
    return state;
  }

  /** @param isRetry also decides on inputs that have not changed. */
  propose(inputs: readonly DocumentLayers[], cause: BatchCause, isRetry = false): void {
    const all = [...this.states.values()];
    const isIdle = all.every(({ isValidating }) => !isValidating);
    const changed = inputs.filter(
      (parts) => isRetry || !isSameInput(parts, this.states.get(parts.name)?.received?.parts),
    );
    if (changed.length === 0 && (isIdle || this.validation !== undefined)) return;
    if (isIdle || cause !== 'change') this.cause = cause;
    for (const state of all)
      state.isValidating ||= state.rejectionReason !== undefined && !!state.received?.view;
    for (const parts of changed) {
      const state = this.states.get(parts.name)!;
      const { view, rejectionReason } = documentOrRejection(parts);
      const alsoQuoted = view ? [] : unparsedBases(state.watch, this.context.find);
      state.received = { namespace: state, parts, view, rejectionReason, alsoQuoted };
      state.isValidating = true;
    }
    this.close();
    // Validators compare namespaces with each other, so the first validation waits for all of them.
    const isComplete = all.every(
      ({ isValidating, view, watch }) =>
        isValidating || watch.isOverdue || (view ?? watch.live ?? watch.failure),
    );
    if (isComplete || this.context.validators.count === 0) void this.decide(all);
  }

  /** Records that a class waits for the first view of a namespace. */
  noteFirstClass(name: string): void {
    this.states.get(name)!.isGuardedByClass = true;
  }

  /** Records the result of a class's start. @param failure the reason why it got no value. */
  noteStart(name: string, definition: { readonly name: string }, failure?: string): void {
    const state = this.states.get(name)!;
    const isLate = this.isServed(state);
    if (failure !== undefined)
      state.failedStart = { definition, name: definition.name, reason: failure, isLate };
    else if (state.failedStart?.definition === definition) state.failedStart = undefined;
  }

  /** Records that a class which starts on an earlier view rejects the newest one. */
  rejectAtStart(name: string, rejection: ClassRejection): void {
    const state = this.states.get(name)!;
    this.warnOfClasses(state, state.view, [rejection]);
    state.classRejections = [...state.classRejections, rejection];
  }

  /** The earlier views that a config class can start with, best first. No validator has seen them. */
  fallbacksOf(namespace: RequestedNamespace): readonly DocumentView[] {
    const views = this.context.fallbacks.sources.flatMap((source) => source(namespace) ?? []);
    const identities = views.map(identityOf);
    return views.filter((view, at) => identities.indexOf(identityOf(view)) === at);
  }

  /** Those of these fallbacks that the validators accept. Never rejects. */
  async validFallbacks(
    namespace: RequestedNamespace,
    candidates: readonly DocumentView[],
    signal: AbortSignal,
  ): Promise<readonly DocumentView[]> {
    const valid: DocumentView[] = [];
    const state = this.states.get(namespace.name)!;
    const checks = this.isServed(state) ? 0 : 1;
    state.fallbackChecks += checks;
    for (const view of candidates) {
      const { decided: parts } = namespace;
      const others = parts === undefined ? [] : this.returningWith({ namespace, parts }, view);
      const views = viewsAmong([...this.states.values()], new Map([...others, [namespace, view]]));
      const violations = await this.validate({ views: () => views, kind: 'fallback' }, signal);
      if (violations.length === 0) valid.push(view);
    }
    state.fallbackChecks -= checks;
    return valid;
  }

  /**
   * Withdraws a rejected view in favor of the cached one, if all classes accept that.
   *
   * @param isWhole also withdraws the other namespaces of its release.
   */
  returnToCache(name: string, cached: DocumentView, isWhole: boolean): boolean {
    const rejected = this.states.get(name)!;
    const reason = rejected.rejectionReason ?? reasonsOf(rejected.classRejections);
    const { decided } = rejected;
    const others =
      isWhole && decided ? this.returningWith({ namespace: rejected, parts: decided }, cached) : [];
    const decisions = [[rejected, cached] as const, ...others].flatMap(
      ([namespace, accepted]): Decision[] => {
        const parts = namespace.decided;
        if (parts === undefined) return [];
        const { values } = convert(namespace, () => accepted, true);
        const rejectionReason = namespace.isRejected
          ? namespace.rejectionReason
          : togetherWith(name, reason, parts);
        const alsoQuoted = namespace.isRejected ? namespace.alsoQuoted : rejected.quoted;
        return [{ namespace, parts, rejectionReason, alsoQuoted, accepted, values }];
      },
    );
    if (decisions.some(({ values }) => values === undefined)) return false;
    this.commit(decisions, 'change', true);
    return true;
  }

  /** Cancels the validation in progress. */
  close(): void {
    this.validation?.abort();
    this.validation = undefined;
  }

  private isServed({ isGuardedByClass, classes }: RequestedNamespace): boolean {
    return this.context.isServing() && (!isGuardedByClass || classes().length > 0);
  }

  /** While the application is starting, the namespaces that have applied a part of the rejected release fall back too. */
  private returningWith(
    rejected: Pick<Update, 'namespace' | 'parts'>,
    fallback: DocumentView,
  ): ViewsByNamespace {
    const { fallbacks, isServing } = this.context;
    const others = isServing() ? [] : appliedParts(rejected, fallback, [...this.states.values()]);
    return new Map(
      others.flatMap((other) => {
        const view = fallbacks.matching(fallback, other);
        // The cache may have nothing older for another part of the release.
        return view && differs(view, inputsOf(other.accepted)) ? [[other, view] as const] : [];
      }),
    );
  }

  private validate({ views, kind }: Candidate, signal: AbortSignal): Promise<readonly string[]> {
    const { validators, settings } = this.context;
    // The validator of `conclave run` starts its command with the first views, and must only check their replacement.
    const isApplying = settings.wiring.command?.hasRun !== undefined;
    if (kind === 'release' || (kind === 'cached' && isApplying))
      return validators.run(views(), { purpose: 'release', signal });
    return validators.run(
      views(),
      { purpose: isApplying ? 'preflight' : 'release', signal },
      settings.startMs,
    );
  }

  private async decide(all: readonly AdmissionState[]): Promise<void> {
    const { validators, settings, find } = this.context;
    const fallbacks = settings.mode === 'require-live' ? [] : this.context.fallbacks.sources;
    const validation = (this.validation = new Stop());
    const pending = all.filter(({ isValidating }) => isValidating);
    const updates = pending.map(({ received }) => received!);
    const whole = wholeReleases(updates, all, {
      find,
      fallback: (namespace) => fallbacks.at(0)?.(namespace),
    });
    const steps = evaluate(whole, {
      requested: all,
      fallbacks,
      returningWith: (update, fallback) => this.returningWith(update, fallback),
    });
    const classCount = (): number => all.reduce((sum, { classes }) => sum + classes().length, 0);
    const known = classCount();
    let step = steps.next();
    while (step.done !== true) {
      const violations = validators.count === 0 ? [] : await this.validate(step.value, validation.signal);
      if (validation.aborted) return;
      // A class that has registered meanwhile may reject a part of a release, which then holds back the others.
      if (classCount() !== known) return this.decide(all);
      step = steps.next(violations);
    }
    this.validation = undefined;
    for (const state of pending) state.isValidating = false;
    const first: readonly RequestedNamespace[] = pending.filter(({ accepted }) => accepted === undefined);
    this.commit(step.value, this.cause, false);
    for (const state of this.context.isServing() ? [] : first) {
      const { name, rejectionReason, accepted, decided: parts } = state;
      if (
        rejectionReason &&
        accepted &&
        parts &&
        this.returningWith({ namespace: state, parts }, accepted).size > 0
      )
        this.returnToCache(name, accepted, true);
    }
    if (validators.count === 0 || all.length === 1) return;
    // The validators may have rejected the other updates only for overrides that have now been replaced.
    const isEdited = step.value.some((one) => isOnKeptRelease(one) && !first.includes(one.namespace));
    const rejected = all.flatMap(({ rejectionReason, received }) =>
      rejectionReason && received?.view ? [received.parts] : [],
    );
    if (isEdited) this.propose(rejected, this.cause, true);
  }

  private commit(decisions: readonly Decision[], cause: BatchCause, isReturn: boolean): void {
    for (const decision of decisions) this.warnOf(decision);
    const views = new Map<string, DocumentView>();
    const accepted = new Map<string, DocumentView>();
    const values = new Map<RegisteredClass, Converted>();
    for (const decision of decisions) {
      const state = this.states.get(decision.namespace.name)!;
      const before = { view: state.view, accepted: state.accepted };
      state.accepted = decision.accepted ?? state.accepted;
      state.classRejections = decision.classRejections ?? state.classRejections;
      state.view = decision.view ?? (state.classRejections.length === 0 ? state.accepted : state.view);
      state.decided = decision.parts;
      state.rejectionReason = decision.rejectionReason;
      state.alsoQuoted = decision.alsoQuoted ?? [];
      if (!state.isRejected) state.passed = decision.parts;
      if (state.view !== before.view) state.failedStart = undefined;
      if (state.view && (decision.view ?? state.view !== before.view)) views.set(state.name, state.view);
      if (state.accepted && state.accepted !== before.accepted) accepted.set(state.name, state.accepted);
      for (const [registered, converted] of decision.values ?? []) values.set(registered, converted);
    }
    this.context.committed({ views, accepted, values, isReturn, cause });
  }

  private warnOf({
    namespace,
    parts,
    view,
    rejectionReason,
    classRejections = [],
    accepted,
  }: Decision): void {
    const isKnown = namespace.decided === parts && namespace.rejectionReason === rejectionReason;
    if (rejectionReason !== undefined && !isKnown)
      this.warn(
        namespace,
        (shown) => `the configuration '${shown}' keeps its last good release: ${rejectionReason}`,
      );
    this.warnOfClasses(namespace, view, classRejections);
    if (namespace.isRejected && accepted === undefined && isOverrideEdited(parts, namespace.decided))
      this.warn(
        namespace,
        (shown) =>
          `the change of the override file is not applied to '${shown}', because the result is invalid; the previous overrides stay until you correct the file or the release`,
      );
  }

  private warnOfClasses(
    namespace: RequestedNamespace,
    view: DocumentView | undefined,
    rejections: readonly ClassRejection[],
  ): void {
    for (const { name, reason } of rejections) {
      if (namespace.classRejections.some((known) => known.name === name && known.reason === reason)) continue;
      this.warn(
        namespace,
        (shown) =>
          `${name} keeps its last good value; release ${view?.release ?? ''} of '${shown}' was rejected: ${reason}`,
      );
    }
  }

  private warn({ name }: RequestedNamespace, messageFor: (shown: string) => string): void {
    const namespace = shownName(this.context.settings, name);
    this.context.settings.warn({ code: 'release-rejected', message: messageFor(namespace), namespace });
  }
}
