import { type InstanceOutcome, type InstanceRow } from '@conclave/config-model';
import { type Observable, Subject } from 'rxjs';
import { type Clock } from '../../base/runtime.js';
import { type DocumentView } from '../model/document-view.js';
import { documentsOf, inputsOf } from '../receiving/effective-document.js';
import { HealthVerdict } from './health-verdict.js';
import { type Evidence, jobFailureOf, NamespaceOutcomes } from './namespace-outcomes.js';
import { type WithheldPath } from './startup-values.js';
import { Successes } from './successes.js';
import { changedPaths } from './view-changes.js';
import { reorderedPaths } from '../values/reordered-paths.js';
import { type ApplicationPhase } from '../../base/application-phase.js';

export interface OutcomeDependencies {
  readonly clock: Clock;
  readonly phase: Pick<ApplicationPhase, 'current'> & { readonly isUninitialized?: boolean };
  readonly healthChecks: () => number;
  /** The view with the startup values of restart-only paths. */
  readonly effective: (name: string, view: DocumentView) => DocumentView;
  /** Returns a test of whether the application reads a path, and no local value replaces it. */
  readonly useOf: (name: string, view: DocumentView) => (path: string) => boolean;
  readonly onValues?: (change: ValueChange) => void;
}

/** A change of the values that the application gets from one requested namespace. */
export interface ValueChange {
  readonly name: string;
  /** The released views. Restart-only paths that differ between them are not in `paths`. */
  readonly before: DocumentView;
  readonly after: DocumentView;
  /** The namespace itself, or bases. */
  readonly documents: readonly string[];
  readonly paths: readonly string[];
  readonly isUsed: (path: string) => boolean;
}

/** Without another sign, a process has started after this time. It outlasts TypeORM's 30 s of connection attempts. */
export const presumedStartMs = 35_000;

/**
 * Decides whether the application works with its releases, from its handlers, resources, jobs, starts and health checks.
 *
 * Invariant: a release is `working` only after something has succeeded with its values, and nothing waits or has failed.
 */
export class Outcomes {
  private readonly namespaces = new Map<string, NamespaceOutcomes>();
  private readonly changes = new Subject<void>();
  /** Hot. Emits when an outcome may have changed, except by a delivery. */
  readonly changes$: Observable<void> = this.changes.asObservable();
  /** Set by `conclave run`: what the start of its command waits for, while that is late. */
  lateStart: () => string | undefined = () => undefined;
  private isHealthy = false;
  private lastRestart: InstanceRow['restart'];

  constructor(private readonly context: OutcomeDependencies) {}

  /** The state of a restart for a release that this client has not accepted. */
  get restart(): InstanceRow['restart'] {
    return this.lastRestart;
  }

  set restart(state: InstanceRow['restart']) {
    if (state === this.lastRestart) return;
    this.lastRestart = state;
    this.changed();
  }

  get isStopping(): boolean {
    return this.context.phase.current === 'stopping';
  }

  /** True while an outcome depends only on further health checks. */
  get awaitsHealth(): boolean {
    return this.all().some(({ health, pending }) => health.state === 'due' && pending.size === 0);
  }

  /** True when the application has succeeded with all values that it has now. */
  get isWorking(): boolean {
    if (this.context.phase.current !== 'up') return false;
    const healthChecks = this.context.healthChecks();
    const states = [...this.namespaces.values()].flatMap((each) =>
      [...each.evidence.keys()].map((document) => each.outcomeOf(document, healthChecks).state),
    );
    return states.length > 0 && states.every((state) => state === 'working');
  }

  /** The reason of a handler, resource or job that has failed and not succeeded since. @param name default: any namespace. */
  failure(name?: string): string | undefined {
    const among = [...this.namespaces].filter(([each]) => each === (name ?? each));
    const jobs = among.flatMap(([, { evidence }]) =>
      [...evidence.values()].flatMap((each) => jobFailureOf(each) ?? []),
    );
    return among.flatMap(([, { failures }]) => [...failures.values()]).at(0)?.reason ?? jobs.at(0);
  }

  /** The job that has failed for this reason. */
  jobWith(reason: string): string | undefined {
    return this.all()
      .flatMap(({ failedJobs }) => [...failedJobs])
      .find(([, each]) => each === reason)?.[0];
  }

  get requested(): readonly NamespaceOutcomes[] {
    return [...this.namespaces.values()];
  }

  of(name: string): NamespaceOutcomes {
    const outcomes = this.namespaces.get(name) ?? new NamespaceOutcomes(name);
    this.namespaces.set(name, outcomes);
    return outcomes;
  }

  changed(): void {
    this.changes.next();
  }

  close(): void {
    this.changes.complete();
  }

  /**
   * Call this after the config classes have validated the view, and before they emit.
   *
   * @param effect `changed` when the value of a class has, whatever keys it declares.
   */
  received(name: string, view: DocumentView, effect: 'rejected' | 'changed' | 'none'): void {
    const outcomes = this.of(name);
    const before = outcomes.accepted;
    const documents = outcomes.deliver(view, effect !== 'rejected');
    if (effect === 'rejected') return;
    outcomes.accepted = view;
    for (const document of documentsOf(inputsOf(view))) outcomes.of(document.name);
    if (before === undefined) return;
    for (const document of documents) outcomes.of(document).arrivedWhile = this.context.phase.current;
    const { effective, useOf, onValues } = this.context;
    const [was, is] = [effective(name, before), effective(name, view)];
    const [paths, isUsed] = [changedPaths(was, is), useOf(name, view)];
    onValues?.({ name, before, after: view, documents, paths, isUsed });
    if (effect === 'changed' || paths.some(isUsed) || reorderedPaths(was.tree, is.tree).some(isUsed)) {
      for (const { health } of this.all()) health.supersede();
      for (const document of documents.length === 0 ? [name] : documents) this.retest(outcomes.of(document));
      return;
    }
    const isUnused =
      (was === before && is === view) ||
      ![...changedPaths(before, view), ...reorderedPaths(before.tree, view.tree)].some(isUsed);
    for (const document of documents) {
      outcomes.of(document).isUnused = isUnused;
      outcomes.of(document).hasLiveChanges = false;
    }
  }

  /** Records that the application has started with the values that it received first. */
  started(): void {
    this.exercise(this.all().filter(({ isInitial }) => isInitial));
  }

  /** Records that the application has started with the current values. */
  restarted(): void {
    this.exercise(this.all());
  }

  /** Call this when a round of health checks begins. The result takes the reason if it fails. */
  beginRound(): (reason: string | undefined) => void {
    const tested = this.all().flatMap(({ health, pending }) => (pending.size === 0 ? health : []));
    return (reason) => {
      const before = tested.map(({ state }) => state);
      this.isHealthy = reason === undefined;
      for (const health of tested) health.record(reason, this.context.clock.monotonic());
      if (tested.some(({ state }, at) => state !== before[at])) this.changed();
    };
  }

  /** @param document the requested namespace `name`, or one of its bases. */
  outcomeOf(name: string, document: string, withheld: readonly WithheldPath[]): InstanceOutcome {
    const outcomes = this.of(name);
    const outcome = this.inPhase(
      outcomes.outcomeOf(document, this.context.healthChecks()),
      outcomes.of(document),
    );
    if (outcome.state === 'in-progress' || outcome.state === 'failed') return outcome;
    const { isUnused, hasLiveChanges } = outcomes.of(document);
    if (isUnused) return { state: 'not-exercised', cause: 'unused' };
    const awaitsRestart = withheld.some(({ origin }) => document === name || origin === document);
    if (!awaitsRestart) return outcome;
    return { state: 'not-exercised', cause: 'restart-needed', ...(hasLiveChanges && { hasLiveChanges }) };
  }

  /**
   * Only an application that is up can test a release. A release waits for one that it found starting, but not for those
   * that start with it later, because a deployment always has some.
   */
  private inPhase(outcome: InstanceOutcome, { arrivedWhile, isInitial, health }: Evidence): InstanceOutcome {
    const { current, isUninitialized = false } = this.context.phase;
    const stopped = { state: 'not-exercised', cause: 'stop' } as const;
    if (arrivedWhile === 'stopping') return stopped;
    if (current === 'up' || outcome.state === 'failed') return outcome;
    if (isUninitialized)
      return outcome.state === 'in-progress' && outcome.cause === 'resource'
        ? outcome
        : { state: 'not-exercised', cause: 'unchecked' };
    if (current === 'starting') return { state: isInitial ? 'not-exercised' : 'in-progress', cause: 'start' };
    return outcome.state === 'in-progress' && !health.isFailing ? stopped : outcome;
  }

  private retest(evidence: Evidence): void {
    evidence.health = new HealthVerdict(this.isHealthy || evidence.health.isFailing);
    evidence.failedJobs.clear();
    evidence.successes = new Successes();
    evidence.hasLiveChanges = true;
    evidence.isInitial = evidence.isUnused = false;
  }

  private exercise(all: readonly Evidence[]): void {
    for (const evidence of all) evidence.successes.add('start', this);
    this.changed();
  }

  private all(): readonly Evidence[] {
    const all: Evidence[] = [];
    for (const { evidence } of this.namespaces.values()) all.push(...evidence.values());
    return all;
  }
}
