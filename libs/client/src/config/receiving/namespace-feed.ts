import {
  ConfigModelError,
  devStoreKey,
  formatRef,
  type NamespaceId,
  namespacePrefix,
} from '@conclave/config-model';
import { type Subscription } from 'rxjs';
import { type Backoff } from '../../base/backoff.js';
import { pause } from '../../base/cancellation.js';
import { asConclaveError } from '../../base/error-mapping.js';
import { type ConclaveError } from '../../base/errors.js';
import { type Clock } from '../../base/runtime.js';
import { SlicedWork, type Steps } from '../../base/sliced-work.js';
import { type Kv } from '../../kv/kv.js';
import { type WatchSignal } from '../../watch/resuming-watch.js';
import { type RevisionBatch } from '../../watch/revision-batch.js';
import { type Watches } from '../../watch/watches.js';
import { type CohortLookup } from './cohort-lookup.js';
import { type DataKeys } from './data-keys.js';
import { lostRevision } from './lost-rows.js';
import { isPast } from './past-revision.js';
import { type ReaderTraits } from '../model/config-options.js';
import {
  chooseRelease,
  groupOf,
  type ReleaseChoice,
  shardedRuleOf,
  type StoredRow,
  type StoredRows,
  textOf,
} from './release-choice.js';
import {
  correctionsOf,
  fetchContent,
  loadRelease,
  type LoadedRelease,
  UnusableReleaseError,
} from './release-content.js';
import { type LastParse } from './last-parse.js';
import { type GateNeed, type NamespaceState, type Rejection } from './release-gate.js';

export interface FeedDependencies {
  readonly kv: Kv;
  readonly watches: Watches;
  readonly clock: Clock;
  readonly newBackoff: () => Backoff;
  readonly traits: ReaderTraits;
  readonly cohorts: CohortLookup;
  readonly parser: LastParse;
  readonly dataKeys: Pick<DataKeys, 'lacks' | 'fetch'>;
}

/** What the process has of a namespace, which may be older than its feed. */
export interface EarlierRelease {
  /** The release that the gate has shown last, or else the one from the cache. */
  readonly inUse: () => LoadedRelease | undefined;
  readonly isFromOtherCluster: () => boolean;
  /** For a namespace that has not been shown yet: the release that a start without the store would use. */
  readonly atStart: () => Promise<StartRelease | undefined> | undefined;
}

export interface StartRelease {
  readonly release: LoadedRelease;
  /** True if the cache already shows that this store has never held it. */
  readonly isLost: boolean;
}

export interface FeedObserver {
  /** Receives the ID of the cluster, before the states that come from it. */
  identified(clusterId: bigint): void;
  /** Receives each state of the namespace, in the order of revisions. */
  state(state: NamespaceState): void;
  live(): void;
  stale(error: ConclaveError): void;
  /** Changes may be missing from now on. */
  interrupted(): void;
  /** The watch is open again, and the states up to this revision contain everything that it has missed. */
  resumed(revision: bigint): void;
  /**
   * The namespace cannot be watched, and retrying would not help, because a permission is missing for
   * example.
   */
  failed(error: ConclaveError): void;
  /** Receives a message for the operator. */
  remark(message: string): void;
  /** A release is in force, but some of its values had to be corrected. */
  corrected(release: bigint, corrections: string): void;
}

/** The input of one step. `complete` means that the changes name every row. */
interface Intake extends Pick<RevisionBatch, 'revision' | 'cause' | 'complete'> {
  readonly changes: readonly (
    | (StoredRow & { readonly type: 'put' })
    | { readonly type: 'delete'; readonly key: string }
  )[];
}

/** All rows of a namespace at one revision. */
interface Listing {
  readonly revision: bigint;
  readonly entries: readonly StoredRow[];
}

/**
 * How often the rows are read again and compared, in case a server lost a change. The interval varies by a
 * tenth.
 */
const auditEveryMs = 600_000;

/**
 * Follows one namespace of the center, from its rows to its document. Batches are handled one after the
 * other. If the document of a batch has to be fetched, the later batches wait.
 *
 * Invariants: `rows` are the rows at `position`. `good` is the last release that could be read, and
 * `goodRows` are its rows.
 */
export class NamespaceFeed {
  readonly name: string;
  private rows: Map<string, StoredRow> = new Map();
  private position = 0n;
  private good: LoadedRelease | undefined;
  private goodRows: StoredRows = new Map();
  /** The last current release that was read. A canary returns to it without fetching or parsing it again. */
  private current: LoadedRelease | undefined;
  private last: NamespaceState | undefined;
  private inbox: Intake[] = [];
  /** For each sharded rule that was looked up: whether it selects this instance. */
  private readonly selections = new WeakMap<StoredRow, boolean>();
  private isWatchLive = false;
  private hasBegun = false;
  /** Identifies the newest interruption, until a read after it has succeeded. */
  private interruption: object | undefined;
  private isBusy = false;
  private isCatchingUp = false;
  private readonly stopping = new AbortController();
  /** Many documents may arrive together, and parsing each takes milliseconds. */
  private readonly parsing: SlicedWork;
  private readonly subscription: Subscription;

  constructor(
    readonly id: NamespaceId,
    private readonly context: FeedDependencies,
    private readonly earlier: EarlierRelease,
    private readonly observer: FeedObserver,
  ) {
    this.name = formatRef(id);
    this.parsing = new SlicedWork(context.clock);
    const prefix = namespacePrefix(id);
    const signals$ = context.watches.open(prefix, { prefix: true, initial: true, auditEveryMs });
    this.subscription = signals$.subscribe({
      next: (signal) => this.parsing.add(this.onSignal(signal)),
      error: (error: unknown) => this.parsing.add(() => observer.failed(asConclaveError(error))),
    });
  }

  close(): void {
    this.stopping.abort();
    this.parsing.stop();
    this.subscription.unsubscribe();
  }

  /**
   * Reads the namespace directly, without waiting for its watch. It reads at `revision`, or at the newest one
   * if that revision cannot be read any more. `revision` is undefined after the store was replaced.
   */
  async catchUp(revision: bigint | undefined): Promise<void> {
    if (this.isCatchingUp) return;
    this.isCatchingUp = true;
    const { signal } = this.stopping;
    // The store is not reached. The gate will ask again, or the watch will deliver the state.
    const found = await this.read(revision).catch(() => undefined);
    this.isCatchingUp = false;
    if (found !== undefined && !signal.aborted)
      this.takeRead(found, revision === undefined ? 'store-replaced' : 'change');
  }

  /** Reads the namespace as it is now, and returns the revision. Its state arrives like any other. */
  async readNewest(): Promise<bigint> {
    const interruption = this.interrupt();
    const revision = await this.confirm(undefined).catch((cause: unknown) => {
      const error = asConclaveError(cause);
      // etcd keeps a watch open after its permission was revoked. Related namespaces would wait for this read forever.
      if (error.reason === 'PermissionDenied') this.parsing.add(() => this.observer.failed(error));
      throw error;
    });
    this.parsing.add(() => {
      if (this.interruption !== interruption || !this.isWatchLive) return;
      this.interruption = undefined;
      this.observer.resumed(revision);
    });
    return revision;
  }

  /** Like {@link catchUp}, for rows that have probably not changed. A failure is left to the gate, which reads again. */
  advanceTo(revision: bigint): void {
    if (this.position < revision) this.confirm(revision).catch(() => undefined);
  }

  /** A whole fleet reconnects at once, so this reads the documents only if they have changed. */
  private async confirm(revision: bigint | undefined): Promise<bigint> {
    const keys = await this.read(revision, true);
    const found = this.hasRows(keys.entries)
      ? { revision: keys.revision, entries: [...this.rows.values()] }
      : await this.read(keys.revision);
    this.takeRead(found, 'change');
    return found.revision;
  }

  private hasRows(listed: readonly { readonly key: string; readonly modRevision?: bigint }[]): boolean {
    return (
      listed.length === this.rows.size &&
      listed.every(({ key, modRevision }) => this.rows.get(key)?.modRevision === modRevision)
    );
  }

  private interrupt(): object {
    this.observer.interrupted();
    return (this.interruption = {});
  }

  /** A watch reports that it is open before it delivers what it has missed, and never reports the end of that. */
  private readMissed(): void {
    const read = async (): Promise<void> => {
      if (this.interruption !== undefined && this.isWatchLive) await this.readNewest();
    };
    // The read is retried until the feed is closed, so this rejection means nothing else.
    this.retried(read).catch(() => undefined);
  }

  private takeRead(found: Listing, cause: Intake['cause']): void {
    const changes = found.entries.map(({ key, value, modRevision }) => ({
      type: 'put' as const,
      key,
      value,
      modRevision,
    }));
    this.parsing.add(this.take({ revision: found.revision, cause, changes, complete: true }));
  }

  private async read(revision: bigint | undefined, keysOnly = false): Promise<Listing> {
    const { kv } = this.context;
    const options = { prefix: true, keysOnly, signal: this.stopping.signal };
    const prefix = namespacePrefix(this.id);
    if (revision === undefined) return kv.range(prefix, options);
    try {
      const { entries } = await kv.range(prefix, { ...options, revision });
      return { revision, entries };
    } catch (error) {
      const { code } = asConclaveError(error);
      if (code !== 'compacted' && code !== 'future-revision') throw error;
      return kv.range(prefix, options);
    }
  }

  private *onSignal(signal: WatchSignal): Steps {
    this.isWatchLive = signal.kind !== 'stale';
    if (signal.kind === 'batch') {
      this.hasBegun = true;
      if (signal.batch.cause !== 'change') this.observer.identified(signal.clusterId);
      yield* this.take(signal.batch);
    } else if (signal.kind === 'live') {
      this.readMissed();
      this.observer.live();
    } else {
      if (this.hasBegun) this.interrupt();
      this.observer.stale(signal.error);
    }
  }

  private *take(intake: Intake): Steps {
    this.inbox.push(intake);
    yield* this.work();
  }

  private *work(): Steps {
    while (!this.isBusy) {
      const intake = this.inbox.shift();
      if (intake === undefined) return;
      if (isPast(intake, this.position)) continue;
      yield* this.step(intake);
    }
  }

  private *step(intake: Intake): Steps {
    const { revision, cause, complete, changes } = intake;
    if (this.last !== undefined && cause === 'change' && complete && this.hasRows(changes)) {
      this.position = revision;
      return this.observer.state({ ...this.last, revision, cause, needs: [] });
    }
    if (cause === 'store-replaced') this.current = undefined;
    const needs = this.apply(intake);
    const { traits, cohorts } = this.context;
    const rules = [...this.rows.values()].flatMap((row) =>
      this.selections.has(row) ? [] : (shardedRuleOf(row) ?? []),
    );
    if (rules.length === 0 || traits.ignoresGray) return yield* this.evaluate(intake, needs);
    const lookUp = async (): Promise<void> => {
      for (const rule of rules)
        this.selections.set(rule.row, await cohorts.isSelected(rule, intake.revision));
    };
    this.awaitRead(lookUp, () => this.evaluate(intake, needs));
  }

  private *evaluate(intake: Intake, needs: readonly GateNeed[]): Steps {
    const { chosen, problem } = this.choose();
    if (problem !== undefined) return this.tell(intake, undefined, problem, needs);
    if (chosen === undefined) return this.withoutRelease(intake, needs);
    const known = chosen.gray === undefined ? this.current : this.good;
    if (known !== undefined && intake.cause !== 'store-replaced' && isSameChoice(known, chosen)) {
      return this.tell(intake, known, undefined, needs);
    }
    if (chosen.head.content !== undefined && !this.context.dataKeys.lacks(chosen.head.content))
      return yield* this.loadAndTell(intake, chosen, undefined, needs);
    this.awaitRead(
      () => this.fetch(chosen.head),
      (row) => this.loadAndTell(intake, chosen, row, needs),
    );
  }

  /** Only a store that has held a release can have deleted it. Otherwise the process keeps the release. */
  private withoutRelease(intake: Intake, needs: readonly GateNeed[]): void {
    const { cause, complete } = intake;
    // The gate may still hold `good`, which then must not be shown without the missed release of its base.
    const inUse = this.earlier.inUse();
    const isOtherStore =
      cause === 'store-replaced' || this.last?.isKept === true || this.earlier.isFromOtherCluster();
    const isDeleted = cause === 'change' && !complete && !isOtherStore;
    const atStart = this.earlier.atStart();
    const keep = (kept: LoadedRelease | undefined): void =>
      this.tell(intake, kept, undefined, needs, kept !== undefined);
    if (isDeleted || (inUse ?? atStart) === undefined) return keep(undefined);
    const lostRelease = async (): Promise<LoadedRelease | undefined> => {
      const start = await atStart;
      const release = inUse ?? start?.release;
      if (release === undefined) return undefined;
      const isLost = isOtherStore || start?.isLost === true || !(await this.mayHaveHeld(release));
      return isLost && !(await this.isDevStore()) ? release : undefined;
    };
    this.awaitRead(lostRelease, keep);
  }

  /** The files of `conclave dev` are the whole truth, once it has released them and marked its store. */
  private async isDevStore(): Promise<boolean> {
    try {
      const mark = await this.context.kv.get(devStoreKey, { signal: this.stopping.signal });
      return mark !== null && mark.createRevision <= this.position;
    } catch (error) {
      if (asConclaveError(error).reason === 'PermissionDenied') return false;
      throw error;
    }
  }

  /** A wiped store can have the same cluster ID and a higher revision. Then only its history differs. */
  private async mayHaveHeld({ modRevision: revision }: LoadedRelease): Promise<boolean> {
    if (revision === lostRevision || revision > this.position) return false;
    const found = await this.read(revision, true);
    const isCompacted = found.revision !== revision;
    return isCompacted || found.entries.some(({ modRevision }) => modRevision === revision);
  }

  /** Later batches wait until the read has succeeded and `next` has run. */
  private awaitRead<T>(read: () => Promise<T>, next: (result: T) => Steps | void): void {
    this.isBusy = true;
    this.retried(read).then(
      (result) => this.parsing.add(this.resume(() => next(result))),
      // The read is retried until the feed is closed, so this rejection means nothing else.
      () => undefined,
    );
  }

  private *resume(next: () => Steps | void): Steps {
    this.isBusy = false;
    yield* next() ?? [];
    yield* this.work();
  }

  private *loadAndTell(
    intake: Intake,
    chosen: ReleaseChoice,
    row: StoredRow | undefined,
    needs: readonly GateNeed[],
  ): Steps {
    const { release, problem } = yield* this.load(chosen, row);
    this.tell(intake, release, problem, needs);
  }

  /** Applies the changes to the rows. Returns the namespaces that must be shown together with them. */
  private apply({ changes, complete, revision, cause }: Intake): GateNeed[] {
    const before = this.rows;
    const rows = complete ? new Map<string, StoredRow>() : new Map(before);
    const needs: GateNeed[] = [];
    const need = (members: readonly string[], at: bigint): void => {
      if (members.length > 1) needs.push({ members, revision: at });
    };
    for (const change of changes) {
      const { key } = change;
      if (change.type === 'delete') {
        rows.delete(key);
        continue;
      }
      const row: StoredRow = { key, value: change.value, modRevision: change.modRevision };
      rows.set(key, row);
      need(groupOf(row), row.modRevision);
    }
    // Namespaces that were released together are mostly deleted together too. So a deleted row also waits for
    // the others of its release.
    const isOtherStore = cause === 'store-replaced';
    for (const [key, gone] of before) if (!isOtherStore && !rows.has(key)) need(groupOf(gone), revision);
    this.rows = rows;
    this.position = revision;
    return needs;
  }

  private choose() {
    try {
      const { chosen, unreadable } = chooseRelease(
        this.rows,
        this.context.traits,
        (row) => this.selections.get(row) === true,
      );
      for (const message of unreadable) this.observer.remark(message);
      return { chosen, problem: undefined };
    } catch (error) {
      return { chosen: undefined, problem: { message: messageOf(error), release: 0n, sha256: '' } };
    }
  }

  private *load(chosen: ReleaseChoice, row: StoredRow | undefined) {
    try {
      const release = yield* loadRelease(chosen, row, this.context.parser);
      if (release.warnings.length > 0)
        this.observer.corrected(chosen.head.release, correctionsOf(release.warnings));
      return { release, problem: undefined };
    } catch (error) {
      const { release, sha256 } = chosen.head;
      return {
        release: undefined,
        problem: { message: messageOf(error), release, sha256, gray: chosen.gray },
      };
    }
  }

  /** Reads what a head lacks: its document, and the data keys of its secrets. */
  private async fetch({ release, content }: ReleaseChoice['head']): Promise<StoredRow | undefined> {
    const { kv, dataKeys } = this.context;
    const { signal } = this.stopping;
    const row = content === undefined ? await fetchContent(kv, this.id, release, signal) : undefined;
    if (dataKeys.lacks(row === undefined ? (content ?? '') : textOf(row.value))) await dataKeys.fetch(signal);
    return row;
  }

  private async retried<T>(read: () => Promise<T>): Promise<T> {
    const { signal } = this.stopping;
    const backoff = this.context.newBackoff();
    for (let isRetry = false; ; isRetry = true) {
      try {
        const result = await read();
        // The watch has no reason to signal again, so the namespace would stay stale.
        if (isRetry && this.isWatchLive && !signal.aborted) this.observer.live();
        return result;
      } catch (error) {
        if (signal.aborted) throw error;
        this.observer.stale(asConclaveError(error));
        await pause(this.context.clock, backoff.next(), signal);
      }
    }
  }

  private tell(
    { revision, cause }: Intake,
    release: LoadedRelease | undefined,
    problem: Rejection | undefined,
    needs: readonly GateNeed[],
    isKept = false,
  ): void {
    if (problem === undefined) {
      this.good = release;
      if (release?.gray === undefined) this.current = isKept ? undefined : release;
      this.goodRows = this.rows;
    }
    const { name, good, goodRows } = this;
    const below = good?.head.extends.map(formatRef) ?? [];
    const bases: GateNeed = { members: below, revision: 1n };
    const all = below.length === 0 ? needs : [...needs, bases];
    this.last = {
      name,
      revision,
      cause,
      release: good,
      current: this.current,
      rows: goodRows,
      rejected: problem,
      isKept: problem === undefined ? isKept : this.last?.isKept === true,
      needs: all,
    };
    this.observer.state(this.last);
  }
}

function isSameChoice(a: ReleaseChoice, b: ReleaseChoice): boolean {
  return a.modRevision === b.modRevision && a.gray === b.gray && a.head.sha256 === b.head.sha256;
}

function messageOf(error: unknown): string {
  if (error instanceof ConfigModelError || error instanceof UnusableReleaseError) return error.message;
  throw error;
}
