import { formatRef } from '@conclave/config-model';
import { documentsOf, extendedNames, inputsOf, viewOf } from '../receiving/effective-document.js';
import { lostRows } from '../receiving/lost-rows.js';
import { type StoredRows } from '../receiving/release-choice.js';
import { type LoadedRelease } from '../receiving/release-content.js';
import { type StateCache } from '../receiving/state-cache.js';
import { type TrackedNamespace } from '../receiving/tracked-namespace.js';
import { type RequestedNamespace } from './admission-state.js';
import { type ConfigReader } from './config-reader.js';
import { convert } from './evaluation.js';
import { type Validators } from './validators.js';

type FindRelease = (name: string) => LoadedRelease | undefined;

/**
 * The rows of each namespace that a later start can use: the newest ones, or else those of the release that runs. A
 * namespace without rows stays in the cache as this process has found it.
 */
export class AcceptedRows {
  readonly rows = new Map<string, StoredRows>();
  private readonly received = new WeakMap<LoadedRelease, StoredRows>();

  constructor(
    private readonly reader: Pick<ConfigReader, 'all' | 'asked' | 'find' | 'partsWith' | 'mayYetReject'>,
    private readonly validators: Validators,
  ) {}

  update(cache: StateCache): void {
    const { all, asked } = this.reader;
    if (this.awaitsApplication(cache)) return;
    // No validator sees the releases that a pinned document replaces.
    const waiting = asked.filter(
      (one) => one.isRejected || one.isValidating || one.hasFailedStart || one.decided?.pinned !== undefined,
    );
    const withheld = this.withheld(waiting);
    const needed = new Set(asked.flatMap((one) => (withheld.has(one.name) ? [] : one.watch.bases)));
    const pinnedBases = new Set(asked.flatMap(({ decided }) => [...(decided?.pinnedBases.keys() ?? [])]));
    for (const { name, live, liveRows } of all) {
      if (pinnedBases.has(name) && (this.rows.has(name) || cache.revisionOf(name) > 0n)) continue;
      if (live?.release !== undefined && liveRows !== undefined) this.received.set(live.release, liveRows);
      if (withheld.has(name)) this.keepRunning(name, waiting);
      // Without any copy of a base, the cache would start its other dependents without its values.
      const isMissing = needed.has(name) && !this.rows.has(name) && cache.revisionOf(name) === 0n;
      if (liveRows !== undefined && (!withheld.has(name) || isMissing)) this.rows.set(name, liveRows);
      const kept = live?.isKept === true ? (this.rows.get(name) ?? cache.rowsOf(name)) : undefined;
      if (kept !== undefined) this.rows.set(name, lostRows(kept));
    }
  }

  /** True while the rows stay as they are, because the application has not accepted a joint release yet. */
  awaitsApplication(cache: StateCache): boolean {
    return this.reader.all.some((tracked) => this.isPartial(tracked, cache));
  }

  /**
   * True if the application may yet reject another part of the newest release, and the cache has earlier releases of
   * both namespaces. Its next start then needs them.
   */
  private isPartial({ name, live }: TrackedNamespace, cache: StateCache): boolean {
    const { head, modRevision = 0n } = live?.release ?? {};
    const hasEarlier = (each: string): boolean =>
      cache.revisionOf(each) > 0n && cache.revisionOf(each) < modRevision;
    const open = (head?.group ?? [])
      .map(formatRef)
      .filter((each) => each !== name && this.reader.mayYetReject(each));
    return open.some(hasEarlier) && hasEarlier(name);
  }

  /**
   * The namespaces whose newest releases must stay out of the cache. The cache has one copy of a base for all its
   * dependents, so that copy must be able to start the running release of each dependent that waits.
   */
  private withheld(waiting: readonly RequestedNamespace[]): ReadonlySet<string> {
    const newest: FindRelease = (name) => this.reader.find(name)?.live?.release;
    const withheld = new Set(waiting.map(({ name }) => name));
    for (const base of waiting.filter((one) => !this.canStart(one, newest)).flatMap(basesOf))
      withheld.add(base);
    // A base that was released together with something uncached would leave a part of that release in the cache.
    for (let count = -1; count !== withheld.size;) {
      count = withheld.size;
      for (const base of waiting.flatMap(basesOf))
        if (newest(base)?.head.group.some((ref) => withheld.has(formatRef(ref)))) withheld.add(base);
    }
    return withheld;
  }

  private keepRunning(name: string, waiting: readonly RequestedNamespace[]): void {
    const readers = waiting.filter((one) => one.name === name || basesOf(one).includes(name));
    const own = readers.filter((one) => one.name === name);
    const copies = (own.length > 0 ? own : this.reader.asked)
      .flatMap((one) => runningIn(one, name) ?? [])
      .sort((a, b) => Number(b.modRevision - a.modRevision));
    const startsAll = (copy: LoadedRelease): boolean =>
      readers.every((one) => this.canStart(one, (base) => (base === name ? copy : runningIn(one, base))));
    const release = copies.find(startsAll) ?? copies.at(-1);
    const hasFailed = readers.some(({ hasFailedStart }) => hasFailedStart);
    if (!hasFailed && (release === undefined || release.isTrial)) return;
    const rows = hasFailed || release === undefined ? undefined : this.received.get(release);
    if (rows === undefined) this.rows.delete(name);
    else this.rows.set(name, rows);
  }

  /** Whether the running release of a namespace is valid on these bases. */
  private canStart(namespace: RequestedNamespace, findBase: FindRelease): boolean {
    const { name, running, hasFailedStart } = namespace;
    const { release, below = [] } = inputsOf(running) ?? {};
    if (release === undefined || hasFailedStart) return false;
    const parts = this.reader.partsWith(name, (other) => (other === name ? release : findBase(other)));
    const isRunning = parts.below.every((base, at) => base.release === below[at]?.release);
    // Validators are asynchronous and compare namespaces, so only a combination that they have seen is known to pass.
    if (isRunning || this.validators.count > 0) return isRunning;
    const view = viewOf(parts);
    return view !== undefined && convert(namespace, () => view).values !== undefined;
  }
}

/** The bases of the newest release, and of the running one. */
function basesOf({ watch, running }: RequestedNamespace): readonly string[] {
  return [...watch.bases, ...extendedNames(inputsOf(running)?.release)];
}

function runningIn({ running }: RequestedNamespace, name: string): LoadedRelease | undefined {
  return documentsOf(inputsOf(running)).find((document) => document.name === name)?.release;
}
