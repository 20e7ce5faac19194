import { type ConclaveError } from '../../base/errors.js';
import { type Timer } from '../../base/runtime.js';
import { type Freshness } from '../../watch/state.js';
import {
  type ConfigFreshness,
  type ConfigSource,
  type DocumentView,
  type NamespaceStatus,
} from '../model/document-view.js';
import { type DocumentLayers, documentsOf, extendedNames } from './effective-document.js';
import { type NamespaceFeed } from './namespace-feed.js';
import { type StoredRows } from './release-choice.js';
import { type LoadedRelease } from './release-content.js';
import { type NamespaceState, type Rejection } from './release-gate.js';

/** The reason why a config class rejects the newest view, and the view whose values it keeps. */
export interface ClassRejection {
  readonly reason: string;
  readonly kept: DocumentView | undefined;
}

/** Identifies a config class. Two classes may have the same name. */
export interface ClassIdentity {
  readonly name: string;
}

/**
 * The reader's data about one namespace.
 *
 * Invariant: `view` was made from `inputs`. When a newer view cannot be made, `view` stays, and `refusal`
 * says why.
 */
export class TrackedNamespace {
  feed: NamespaceFeed | undefined;
  /** True when the application requested this namespace. False when only another document extends it. */
  isAsked = false;
  /** The last state that the gate has shown. */
  live: NamespaceState | undefined;
  /** The freshness of the watch; undefined before its first news. */
  freshness: Freshness | undefined;
  /** The error that ended the watch, which is opened again later. */
  failure: ConclaveError | undefined;
  /** True when the application was warned that `failure` affects a namespace that extends this one. */
  hasWarnedOfFailure = false;
  /** True when the time limit for waiting at the start is over. */
  isOverdue = false;
  /** True while the newest documents wait for the application's validators. */
  isValidating = false;
  view: DocumentView | undefined;
  /** The source of the view. */
  source: ConfigSource | undefined;
  inputs: readonly unknown[] = [];
  /** The inputs of the newest view, or of the last attempt to make one. */
  parts: DocumentLayers | undefined;
  /** The documents of the last view that no config class refused. */
  accepted: ReadonlySet<LoadedRelease> = new Set();
  /** The reason why the newest documents could not be combined, or were rejected before they became a view. */
  refusal: string | undefined;
  /** The reasons why config classes refused the view, by class. */
  readonly refusals = new Map<ClassIdentity, ClassRejection>();
  /** The newest rows that no config class refused. */
  goodRows: StoredRows | undefined;
  /** The release that `goodRows` select. Meaningless while they are undefined. */
  goodRelease: LoadedRelease | undefined;
  timer: Timer | undefined;
  /** Set while a failed watch waits to be opened again. */
  retry: Timer | undefined;

  private lastAccepted: DocumentView | undefined;

  constructor(readonly name: string) {}

  /** The newest view that all config classes have accepted. Unlike {@link running}, it never mixes their decisions. */
  get current(): DocumentView | undefined {
    return this.refusals.size === 0 ? this.view : this.lastAccepted;
  }

  /** Call this after all config classes have validated the view. */
  keepView(view = this.current): void {
    this.lastAccepted = view;
  }

  /** The newest release if it is not in force, with the reason. */
  get rejection(): Rejection | undefined {
    if (this.storeRejection !== undefined) return this.storeRejection;
    const reasons = [...this.refusals].map(([{ name }, { reason }]) => `${name}: ${reason}`);
    const message = this.refusal ?? reasons.join('; ');
    return message === '' ? undefined : this.rejectionFor(message);
  }

  /** Set when the newest release in the store cannot be read, unless a pinned document replaces it. */
  get storeRejection(): Rejection | undefined {
    return this.parts?.pinned === undefined ? this.live?.rejected : undefined;
  }

  /** A rejection of the newest document, whether it comes from the store, the cache or a pinned file. */
  rejectionFor(message: string): Rejection {
    const { head, gray } = this.parts?.release ?? {};
    return { message, release: head?.release ?? 0n, sha256: head?.sha256 ?? '', gray };
  }

  /** The oldest view that is in use. Config classes that reject the newest one keep an earlier one. */
  get running(): DocumentView | undefined {
    const kept = [...this.refusals.values()].flatMap((rejection) => rejection.kept ?? []);
    return kept.length === 0 ? this.view : kept.reduce((a, b) => (b.revision < a.revision ? b : a));
  }

  /** True while the view is from the cache, although the rows of the store count as good. */
  get usesLastRun(): boolean {
    return this.source === 'cache' && this.goodRows !== undefined;
  }

  /** False while the first state of the store may still arrive in time. */
  get hasOutcome(): boolean {
    return (this.view ?? this.live ?? this.failure) !== undefined || this.isOverdue;
  }

  /** The namespaces that the newest release in the store extends. */
  get bases(): readonly string[] {
    return extendedNames(this.live?.release);
  }

  /** True when the newest documents could not be combined, or a config class rejects them. */
  get isRejected(): boolean {
    return this.refusals.size > 0 || this.refusal !== undefined;
  }

  status(unknown: ConfigFreshness): NamespaceStatus {
    const { view, rejection, source } = this;
    const isWatched = source === 'server' || source === 'default';
    const freshness = (isWatched ? this.freshness : undefined) ?? view?.freshness ?? unknown;
    const error = rejection?.message ?? (view === undefined ? this.failure?.message : undefined);
    const state =
      rejection !== undefined
        ? 'rejected'
        : view === undefined
          ? 'loading'
          : view.exists
            ? 'applied'
            : 'missing';
    const release = this.running?.release ?? '';
    return { release, state, ...(error === undefined ? {} : { error }), freshness };
  }

  /** Every document behind the view: the namespace's own one first, then those that it extends. */
  get documents(): readonly { readonly name: string; readonly release: LoadedRelease }[] {
    return documentsOf(this.parts);
  }

  /** False when new states of these namespaces cannot change the view. */
  mayChangeWith(names: ReadonlySet<string>): boolean {
    const isFallback = this.view !== undefined && this.source !== 'server';
    return isFallback || names.has(this.name) || this.bases.some((name) => names.has(name));
  }

  /** Remembers the current documents as good, unless they are refused. */
  keepDocuments(): void {
    if (this.rejection === undefined) this.accepted = new Set(this.documents.map(({ release }) => release));
  }

  /** Leaves the cache as it was at the start, for rows that counted as good before any class had seen them. */
  forgetRows(find: (name: string) => TrackedNamespace | undefined): void {
    for (const tracked of [this, ...this.bases.map(find)])
      if (tracked !== undefined) tracked.goodRows = undefined;
  }

  /** The store's rows, if they may be cached. */
  get liveRows(): StoredRows | undefined {
    const { live } = this;
    if (live === undefined || (live.rejected !== undefined && live.release === undefined)) return undefined;
    // A trial ends with its lease, which a start without the store could not notice.
    if (live.release?.isTrial === true) return undefined;
    const content = live.release?.contentRow;
    return content === undefined ? live.rows : new Map([...live.rows, [content.key, content]]);
  }

  /** Remembers the current rows as good, unless they are rejected. */
  keepRows(): void {
    const rows = this.isRejected || this.isValidating ? undefined : this.liveRows;
    if (rows === undefined) return;
    this.goodRelease = this.live?.release;
    this.goodRows = rows;
  }
}
