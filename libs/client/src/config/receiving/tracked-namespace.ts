import { type ConclaveError } from '../../base/errors.js';
import { type Timer } from '../../base/runtime.js';
import { Stop } from '../../base/stop.js';
import { type Freshness } from '../../watch/state.js';
import { extendedNames } from './effective-document.js';
import { type NamespaceFeed } from './namespace-feed.js';
import { type StoredRows } from './release-choice.js';
import { type NamespaceState } from './release-gate.js';

/** The watch of a namespace that is requested or extended. Only `NamespaceWatches` changes it. */
export class NamespaceWatch {
  feed: NamespaceFeed | undefined;
  /** The last state that the gate has shown. */
  live: NamespaceState | undefined;
  /** The freshness of the watch; undefined before its first news. */
  freshness: Freshness | undefined;
  /** The error that ended the watch, which is opened again later. */
  failure: ConclaveError | undefined;
  /** True when the time limit for waiting at the start is over. */
  isOverdue = false;
  /** Ends that wait. */
  readonly waiting = new Stop();
  /** Set while a failed watch waits to be opened again. */
  retry: Timer | undefined;

  constructor(readonly name: string) {}

  /** The namespaces that the newest release in the store extends. */
  get bases(): readonly string[] {
    return extendedNames(this.live?.release);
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
}

export type TrackedNamespace = Readonly<NamespaceWatch>;
