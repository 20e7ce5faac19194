import { type ConclaveError } from '../base/errors.js';
import { type Timer } from '../base/runtime.js';
import { type Freshness } from '../watch/state.js';
import {
  type ConfigFreshness,
  type ConfigSource,
  type DocumentView,
  type NamespaceStatus,
} from './document-view.js';
import { type DocumentLayers, extendedNames } from './effective-document.js';
import { type NamespaceFeed } from './namespace-feed.js';
import { type StoredRows } from './release-choice.js';
import { type LoadedRelease } from './release-content.js';
import { type NamespaceState, type Rejection } from './release-gate.js';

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
  /** True when the time limit for waiting at the start is over. */
  isOverdue = false;
  view: DocumentView | undefined;
  /** The source of the view. */
  source: ConfigSource | undefined;
  inputs: readonly unknown[] = [];
  /** The inputs of the newest view, or of the last attempt to make one. */
  parts: DocumentLayers | undefined;
  /** The documents of the last view that no config class refused. */
  accepted: ReadonlySet<LoadedRelease> = new Set();
  /** The reason why the newest documents could not be combined. */
  refusal: string | undefined;
  /** The reasons why config classes refused the view, by the name of the class. */
  readonly refusals = new Map<string, string>();
  /** The newest rows that no config class refused. */
  goodRows: StoredRows | undefined;
  /**
   * The newest release that no config class refused. Its values stay in force while a later one is refused.
   */
  private goodRelease = '';
  timer: Timer | undefined;

  constructor(readonly name: string) {}

  /** The newest release if it is not in force, with the reason. */
  get rejection(): Rejection | undefined {
    const { view } = this;
    if (this.live?.rejected !== undefined) return this.live.rejected;
    const message = this.refusal ?? [...this.refusals].map(([name, why]) => `${name}: ${why}`).join('; ');
    if (message === '') return undefined;
    const head = this.live?.release?.head;
    return { message, release: head?.release ?? BigInt(view?.release || '0'), sha256: head?.sha256 ?? '' };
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
    const release = this.refusals.size > 0 ? this.goodRelease : (view?.release ?? '');
    return { release, state, ...(error === undefined ? {} : { error }), freshness };
  }

  /** Every document behind the view: the namespace's own one first, then those that it extends. */
  get documents(): readonly { readonly name: string; readonly release: LoadedRelease }[] {
    const { name, parts } = this;
    if (parts?.release === undefined) return [];
    return [{ name, release: parts.release }, ...parts.below];
  }

  /** False when new states of these namespaces cannot change the view. */
  mayChangeWith(names: ReadonlySet<string>): boolean {
    const isFallback = this.view !== undefined && this.source !== 'server';
    return (
      isFallback || names.has(this.name) || extendedNames(this.live?.release).some((name) => names.has(name))
    );
  }

  /** Remembers the current documents as good, unless they are refused. */
  keepDocuments(): void {
    if (this.rejection === undefined) this.accepted = new Set(this.documents.map(({ release }) => release));
  }

  /** Remembers the current rows as good, unless they are refused. */
  keepRows(): void {
    const { live } = this;
    const isRefused = this.refusals.size > 0 || this.refusal !== undefined;
    if (live === undefined || isRefused || (live.rejected !== undefined && live.release === undefined))
      return;
    this.goodRelease = this.view?.release ?? '';
    // A trial ends with its lease. A start without the store could not notice that, so the rows of a trial
    // are not cached.
    if (live.release?.isTrial === true) return;
    const content = live.release?.contentRow;
    this.goodRows = content === undefined ? live.rows : new Map([...live.rows, [content.key, content]]);
  }
}
