import { defer, distinctUntilChanged, map, type Observable, startWith, Subject } from 'rxjs';
import { type Revision } from '../../base/entry.js';
import { heldWhileSubscribed, type Holder } from '../../base/process-hold.js';
import { type BatchCause } from '../../watch/revision-batch.js';
import {
  environmentPaths,
  evaluateClass,
  evaluateEffective,
  frozenValue,
  type ValueFallbacks,
} from './class-values.js';
import { type RegisteredClass } from '../admitting/admission-state.js';
import { type ConfigClassDefinition, type ConfigValidation } from '../model/config-class.js';
import { type ConfigFreshness, type DocumentView } from '../model/document-view.js';
import { type KnownSecrets } from '../model/known-secrets.js';
import { fingerprintOfPart, keysReadBy, keysThatDiffer, valuesDiffer } from '../values/converted-values.js';
import { isSameFingerprint } from '../values/fingerprint.js';
import { observedCopy } from '../values/observed-copy.js';
import { unobserved } from '../../base/snapshot-of.js';
import { type ClassInputs } from './shared-value.js';

export interface ConfigChange<C> {
  readonly previous: Readonly<C>;
  readonly current: Readonly<C>;
  readonly changedKeys: readonly (keyof C)[];
  readonly revision: Revision;
  readonly cause: BatchCause;
}

/** A reference to the newest valid value of a config class. */
export interface ConfigRef<C> {
  /**
   * The current value. It is frozen and comes from one revision, so a variable that holds it does not change
   * across an `await`.
   */
  readonly value: Readonly<C>;
  readonly revision: Revision;
  readonly freshness: ConfigFreshness;
  /** Emits the current value on subscription, and then each different one. */
  readonly current$: Observable<Readonly<C>>;
  /**
   * Hot. Emits each change, but not the current value. All refs have the values of a release before any of
   * them emits.
   */
  readonly changes$: Observable<ConfigChange<C>>;
  /**
   * Selects a part of the value. Emits the current part on subscription, then every different one. By default
   * two parts are equal when their content and order are. Hidden content, such as a private field, is compared by the
   * values from which it was converted.
   */
  select<U>(pick: (current: Readonly<C>) => U, equals?: (a: U, b: U) => boolean): Observable<U>;
}

/** The source of a ref: a namespace of the center, or plain keys. */
export interface RefSource {
  freshness(): ConfigFreshness;
  /** The view with the startup values of restart-only paths. */
  effective(view: DocumentView, isFirst?: boolean): DocumentView;
  /** Is notified of each subscription, with the properties that it follows. Undefined stands for all. */
  readonly subscribed?: ((view: DocumentView, keys: readonly PropertyKey[] | undefined) => void) | undefined;
}

/** Like `ref.changes$`, for a subscriber that follows only these properties. Default: all. */
export function changesOf<C extends object>(
  ref: ConfigRef<C>,
  keys?: readonly (keyof C)[],
): Observable<ConfigChange<C>> {
  return ref instanceof LiveConfigRef ? (ref as LiveConfigRef<C>).changesFor(keys) : ref.changes$;
}

/** The ref for one config class. Invariant: `value` was accepted as a whole, and comes from one view. */
export class LiveConfigRef<C extends object> implements ConfigRef<C>, RegisteredClass {
  private readonly changes = new Subject<ConfigChange<C>>();
  readonly changes$: Observable<ConfigChange<C>>;
  readonly current$: Observable<Readonly<C>> = this.values(() => undefined);
  /** Like `changes$`, but a subscriber does not keep the process running. */
  readonly unheldChanges$: Observable<ConfigChange<C>> = this.changes.asObservable();
  private readonly rules = new Set<(value: C) => string | undefined>();
  private current: Readonly<C>;
  private onRead: ((property: string) => void) | undefined;
  private observed: Readonly<C> | undefined;

  constructor(
    readonly definition: ConfigClassDefinition<C>,
    private readonly surroundings: ValueFallbacks & Holder,
    private readonly source: RefSource,
    private readonly secrets: KnownSecrets,
    value: C,
    public view: DocumentView,
  ) {
    this.current = frozenValue(value);
    secrets.rememberValue(definition.name, value, 'applied');
    this.changes$ = this.changesFor(undefined);
  }

  get value(): Readonly<C> {
    return this.onRead ? (this.observed ??= observedCopy(this.current, this.onRead)) : this.current;
  }

  get [unobserved](): Readonly<C> {
    return this.current;
  }

  get revision(): Revision {
    return this.view.revision;
  }

  get inputs(): ClassInputs<C> {
    const { definition, view, surroundings } = this;
    return { definition, view, effective: this.source.effective(view), fallbacks: surroundings };
  }

  get freshness(): ConfigFreshness {
    return this.source.freshness();
  }

  changesFor(keys: readonly (keyof C)[] | undefined): Observable<ConfigChange<C>> {
    return defer(() => {
      this.source.subscribed?.(this.view, keys);
      return heldWhileSubscribed(this.surroundings, this.changes.asObservable());
    });
  }

  /** @param keysOf names the properties that the subscriber follows. Undefined stands for all. */
  private values(
    keysOf: (value: Readonly<C>) => readonly PropertyKey[] | undefined,
  ): Observable<Readonly<C>> {
    // `defer` reads the current value at the moment of the subscription.
    return defer(() => {
      this.source.subscribed?.(this.view, keysOf(this.current));
      const values$ = this.changes.pipe(
        map((change) => change.current),
        startWith(this.current),
      );
      return heldWhileSubscribed(this.surroundings, values$);
    });
  }

  select<U>(pick: (current: Readonly<C>) => U, equals?: (a: U, b: U) => boolean): Observable<U> {
    const held$ = this.values((value) => keysReadBy(pick, value));
    if (equals !== undefined) return held$.pipe(map(pick), distinctUntilChanged(equals));
    return held$.pipe(
      map((value) => ({ value, part: pick(value) })),
      distinctUntilChanged(isSameFingerprint, ({ value, part }) => fingerprintOfPart(value, part, pick)),
      map(({ part }) => part),
    );
  }

  /**
   * Takes over an admitted value. Returns a function that emits the change, which is called when all other refs have
   * their values too. Returns undefined when nothing changed.
   */
  adopt(view: DocumentView, value: C, cause: BatchCause): (() => void) | undefined {
    const previous = this.current;
    const current = frozenValue(value);
    this.view = view;
    if (!valuesDiffer(previous, current)) return undefined;
    const changedKeys = keysThatDiffer(previous, current);
    this.current = current;
    this.secrets.rememberValue(this.name, current, 'applied');
    this.observed = undefined;
    const change: ConfigChange<C> = { previous, current, changedKeys, revision: view.revision, cause };
    return () => this.changes.next(change);
  }

  /** The name of the config class. */
  get name(): string {
    return this.definition.name;
  }

  /** The value that a view would give it; undefined for an invalid one. */
  valueWith(view: DocumentView): Readonly<C> | undefined {
    const result = this.evaluate(view);
    return 'violations' in result ? undefined : frozenValue(result.value);
  }

  /** Like {@link valueWith}, for a process that starts with the view, and so has its restart-only values too. */
  valueAtStart(view: DocumentView): C | undefined {
    const result = evaluateClass(this.definition, view, this.surroundings);
    return 'violations' in result ? undefined : result.value;
  }

  /** The paths whose values come from environment variables. */
  environmentPaths(view: DocumentView): readonly string[] {
    return environmentPaths(this.definition, view, this.surroundings);
  }

  /** Adds a check of the whole value, which returns a violation. The result removes it. */
  addRule(rule: (value: C) => string | undefined): () => void {
    this.rules.add(rule);
    return () => this.rules.delete(rule);
  }

  /** Reports the properties that are read from `value`. The result ends that. */
  observeReads(onRead: (property: string) => void): () => void {
    this.onRead = onRead;
    return () => void (this.onRead = this.observed = undefined);
  }

  close(): void {
    this.changes.complete();
  }

  evaluate(view: DocumentView, isFirst?: boolean): ConfigValidation<C> {
    const effective = this.source.effective(view, isFirst);
    const result = evaluateEffective(this.definition, view, effective, this.surroundings);
    if ('violations' in result) return result;
    const violations = [...this.rules].flatMap((rule) => rule(result.value) ?? []);
    return violations.length === 0 ? result : { violations };
  }
}
