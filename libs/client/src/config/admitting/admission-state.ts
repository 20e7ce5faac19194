import { type ConfigValidation } from '../model/config-class.js';
import { type ConfigFreshness, type DocumentView, type NamespaceStatus } from '../model/document-view.js';
import { type DocumentLayers, inputsOf, revisionIn } from '../receiving/effective-document.js';
import { type Rejection } from '../receiving/release-gate.js';
import { type TrackedNamespace } from '../receiving/tracked-namespace.js';

/** A config class that has a value. */
export interface RegisteredClass {
  readonly name: string;
  /** The view that its value comes from. */
  readonly view: DocumentView;
  /** Changes nothing. @param isFirst true for a view that would also replace the startup values. */
  evaluate(view: DocumentView, isFirst?: boolean): ConfigValidation<object>;
}

/** The reason why one config class rejects a view. */
export interface ClassRejection {
  readonly name: string;
  readonly reason: string;
}

interface FailedClass extends ClassRejection {
  readonly definition: object;
  /** True if the application already serves with this namespace. The failure then changes nothing for its readers. */
  readonly isLate: boolean;
}

/** The inputs of a namespace, with either their view or the reason why they get none. */
export interface Update {
  readonly namespace: RequestedNamespace;
  readonly parts: DocumentLayers;
  readonly view?: DocumentView | undefined;
  readonly rejectionReason?: string | undefined;
  /** The namespaces whose values that reason can quote, in addition to those of `parts`. */
  readonly alsoQuoted?: readonly string[] | undefined;
}

/**
 * What was decided about a requested namespace. Only `ReleaseAdmission` changes it.
 *
 * Invariant: every config class has its value from `accepted`, except one that has fallen back alone at its start.
 */
export class AdmissionState {
  /** The newest inputs, which wait for a decision while `isValidating` is set. */
  received: Update | undefined;
  isValidating = false;
  /** The inputs of the last decision, and of the last one that accepted its inputs. */
  decided: DocumentLayers | undefined;
  passed: DocumentLayers | undefined;
  /** The reason why the decided inputs did not become `view`. */
  rejectionReason: string | undefined;
  /** The namespaces whose values that reason can quote, in addition to those of the decided inputs. */
  alsoQuoted: readonly string[] = [];
  /** The newest view that the validators have accepted. */
  view: DocumentView | undefined;
  classRejections: readonly ClassRejection[] = [];
  /** Set when a config class rejects `view` and has nothing to fall back to. */
  failedStart: FailedClass | undefined;
  /** The number of starting classes that reject `accepted`, and wait while the validators check their fallbacks. */
  fallbackChecks = 0;
  /** True when a config class has requested the namespace before any reader had a view of it. */
  isGuardedByClass = false;
  /** The view of all validated readers. */
  accepted: DocumentView | undefined;

  constructor(
    readonly name: string,
    readonly watch: TrackedNamespace,
    readonly classes: () => readonly RegisteredClass[],
  ) {}

  /** The newest release if it is not applied, with the reason. */
  get rejection(): Rejection | undefined {
    if (this.storeRejection !== undefined) return this.storeRejection;
    return this.isRejected
      ? this.rejectionFor(this.rejectionReason ?? reasonsOf(this.classRejections))
      : undefined;
  }

  /** The namespaces whose values the message of `rejection` or `failedStart` can quote. */
  get quoted(): readonly string[] {
    if (this.storeRejection !== undefined) return [this.name];
    const validated = [this.decided, inputsOf(this.view)].flatMap(namespacesOf);
    return [...new Set([this.name, ...validated, ...this.alsoQuoted])];
  }

  /** Set when the newest release in the store cannot be read, unless a pinned document replaces it. */
  get storeRejection(): Rejection | undefined {
    return this.decided?.pinned === undefined ? this.watch.live?.rejected : undefined;
  }

  /** True when the newest documents could not be combined, or a validator or config class rejects them. */
  get isRejected(): boolean {
    return this.classRejections.length > 0 || this.rejectionReason !== undefined;
  }

  /** A rejection of the newest document, whether it comes from the store, the cache or a pinned file. */
  rejectionFor(message: string): Rejection {
    const { head, gray } = this.decided?.release ?? {};
    return { message, release: head?.release ?? 0n, sha256: head?.sha256 ?? '', gray };
  }

  /** The reason why the application has no valid view: a class has rejected the only one, and no other class uses it. */
  get startRejection(): string | undefined {
    const { failedStart, accepted, view } = this;
    const isUnused = this.isGuardedByClass && accepted === view && this.classes().length === 0;
    return failedStart !== undefined && isUnused ? reasonsOf([failedStart]) : undefined;
  }

  /** True when a class has rejected `view` before the application could serve with it. */
  get hasFailedStart(): boolean {
    return this.failedStart?.isLate === false || this.fallbackChecks > 0;
  }

  /** The oldest view that is in use. */
  get running(): DocumentView | undefined {
    // A view has the revision of its newest document, which can be a base that both views share.
    const isOlder = (a: DocumentView, b: DocumentView): boolean =>
      a.revision < b.revision || revisionIn(a, this.name) < revisionIn(b, this.name);
    return this.classes().reduce(
      (oldest, { view }) =>
        oldest === undefined || (view !== oldest && isOlder(view, oldest)) ? view : oldest,
      this.accepted,
    );
  }

  get source(): DocumentLayers['source'] | undefined {
    return inputsOf(this.view)?.source;
  }

  get hasStoreDecision(): boolean {
    return this.decided?.source === 'server' || this.storeRejection !== undefined;
  }

  status(unknown: ConfigFreshness): NamespaceStatus {
    const { view, rejection, source, watch } = this;
    // Only an outage ages the values: a fallback for a rejected release is as fresh as the watch.
    const isWatched =
      source === 'server' || source === 'default' || (source === 'cache' && this.hasStoreDecision);
    const freshness = (isWatched ? watch.freshness : undefined) ?? view?.freshness ?? unknown;
    const { startRejection } = this;
    if (rejection === undefined && startRejection !== undefined && view?.exists === true)
      return { release: '', state: 'rejected', error: startRejection, freshness };
    const error = rejection?.message ?? (view === undefined ? watch.failure?.message : undefined);
    const found = view === undefined ? 'loading' : view.exists ? 'applied' : 'missing';
    const state = rejection === undefined ? found : 'rejected';
    const release = this.running?.release ?? '';
    return { release, state, ...(error === undefined ? {} : { error }), freshness };
  }
}

export type RequestedNamespace = Readonly<AdmissionState>;

/** A namespace and the bases from which it has values. A message about its document can quote any of them. */
export function namespacesOf(parts: DocumentLayers | undefined): readonly string[] {
  return parts === undefined ? [] : [parts.name, ...parts.below.map(({ name }) => name)];
}

/** The bases whose newest release cannot be parsed. The reason, which their dependents repeat, can quote that release. */
export function unparsedBases(
  { bases }: TrackedNamespace,
  find: (name: string) => TrackedNamespace | undefined,
): readonly string[] {
  return bases.filter((name) => find(name)?.live?.rejected !== undefined);
}

export function reasonsOf(rejections: readonly ClassRejection[]): string {
  return rejections.map(({ name, reason }) => `${name}: ${reason}`).join('; ');
}
