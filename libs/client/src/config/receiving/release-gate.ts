import { assert } from '../../base/assert.js';
import { type Clock, type Timer } from '../../base/runtime.js';
import { type BatchCause } from '../../watch/revision-batch.js';
import { isPast } from './past-revision.js';
import { type StoredRows } from './release-choice.js';
import { type LoadedRelease } from './release-content.js';

/** A condition for showing a state: these namespaces must have been read up to this revision. */
export interface GateNeed {
  readonly members: readonly string[];
  readonly revision: bigint;
}

/** A release that was not applied. */
export interface Rejection {
  readonly message: string;
  /** 0n when the id of the release could not be read. */
  readonly release: bigint;
  readonly sha256: string;
  /** The gray rule that selected the release. */
  readonly gray?: string | undefined;
}

/** A namespace at a revision, ready to be shown. */
export interface NamespaceState {
  /** `app/namespace`. */
  readonly name: string;
  /** The state includes every change up to this revision. */
  readonly revision: bigint;
  readonly cause: BatchCause;
  /** Undefined when nothing is released. */
  readonly release: LoadedRelease | undefined;
  /** The last release that applied without a gray rule. */
  readonly current?: LoadedRelease | undefined;
  /** The rows that `release` comes from. */
  readonly rows: StoredRows;
  /** Set when the newest release could not be read. `release` is the last good one then. */
  readonly rejected: Rejection | undefined;
  /** True when `release` is from an earlier store, because this one has none. */
  readonly isKept?: boolean;
  readonly needs: readonly GateNeed[];
}

export interface GateOptions {
  readonly clock: Clock;
  /** How long a state waits for the other namespaces of its release, before these are read directly. */
  readonly holdMs: number;
  /**
   * Reads a namespace at a revision. The result arrives like any other state. Without a revision the
   * namespace is read as it is now, because the store was replaced, and arrives with the cause
   * `store-replaced`.
   */
  readonly catchUp: (name: string, revision: bigint | undefined) => void;
  /** Shows the newest states of several namespaces at once. */
  readonly show: (states: readonly NamespaceState[]) => void;
}

interface Line {
  /** States that have arrived and are not shown yet, by ascending revision. */
  queue: NamespaceState[];
  /** The revision of the newest state that arrived; 0n before the first one. */
  position: bigint;
  /** The store that the states come from, as the number of replacements before it. */
  epoch: number;
  /** The revision of the last state of the current store that was shown; 0n without one. */
  shown: bigint;
}

/**
 * Holds back a release of several namespaces until all of them have arrived. So the release is shown in one
 * piece, or not yet.
 *
 * Invariants: within one line revisions ascend, although a resync may repeat one. Of two states that need
 * each other, neither is shown alone. All queued states come from the store of `epoch`. A timer is set
 * exactly while something is queued, or while a line belongs to an older store. A release does not wait for
 * namespaces that are not watched here.
 */
export class ReleaseGate {
  private readonly lines = new Map<string, Line>();
  private timer: Timer | undefined;
  /** The number of times that the store was replaced, as far as any line has reported it. */
  private epoch = 0;

  constructor(private readonly options: GateOptions) {}

  watch(name: string): void {
    if (this.lines.has(name)) return;
    this.lines.set(name, { queue: [], position: 0n, epoch: this.epoch, shown: 0n });
  }

  /** Removes a namespace that will deliver nothing more, so that no release waits for it. */
  leave(name: string): void {
    if (this.lines.delete(name)) this.settle();
  }

  /** Drops the held states of a namespace that will be read again. False if it has none. */
  discard(name: string): boolean {
    const line = this.lines.get(name);
    if (line === undefined || line.queue.length === 0) return false;
    line.queue = [];
    line.position = line.shown;
    return true;
  }

  hasShown(name: string, revision: bigint): boolean {
    return (this.lines.get(name)?.shown ?? 0n) >= revision;
  }

  close(): void {
    this.timer?.cancel();
    this.lines.clear();
  }

  arrived(state: NamespaceState): void {
    const line = this.lines.get(state.name);
    if (line === undefined) return;
    if (state.cause === 'store-replaced') {
      // The first line that reports a replaced store begins a new epoch. The others follow.
      if (line.epoch === this.epoch) this.beginEpoch();
      line.epoch = this.epoch;
      line.queue = [];
    } else if (line.epoch < this.epoch || isPast(state, line.position)) {
      return;
    }
    line.position = state.revision;
    line.queue.push(state);
    this.settle();
  }

  /**
   * Begins a new epoch. Revisions of different stores cannot be compared, so queued states are dropped and
   * every line is read again.
   */
  private beginEpoch(): void {
    this.epoch += 1;
    for (const line of this.lines.values()) {
      line.queue = [];
      line.shown = 0n;
    }
  }

  private settle(): void {
    const cuts = this.largestCuts();
    const shown: NamespaceState[] = [];
    let isHeld = false;
    for (const [name, line] of this.lines) {
      const cut = cuts.get(name) ?? 0;
      const newest = line.queue[cut - 1];
      if (newest !== undefined) shown.push(newest);
      line.shown = newest?.revision ?? line.shown;
      line.queue = line.queue.slice(cut);
      if (line.queue.length > 0 || line.epoch < this.epoch) isHeld = true;
    }
    if (!isHeld) {
      this.timer?.cancel();
      this.timer = undefined;
    } else {
      this.timer ??= this.options.clock.setTimer(this.options.holdMs, () => this.onHeldTooLong());
    }
    if (shown.length > 0) this.options.show(shown);
  }

  /**
   * Finds how many queued states of each line can be shown. These are the largest numbers for which every
   * shown state has all that it needs. The search begins with all states and removes those that miss
   * something, until nothing changes.
   */
  private largestCuts(): Map<string, number> {
    const cuts = new Map([...this.lines].map(([name, line]) => [name, line.queue.length]));
    for (let changed = true; changed;) {
      changed = false;
      for (const [name, line] of this.lines) {
        const cut = cuts.get(name) ?? 0;
        const first = line.queue.slice(0, cut).findIndex((state) => !this.finds(state, cuts));
        if (first < 0) continue;
        cuts.set(name, first);
        changed = true;
      }
    }
    return cuts;
  }

  private finds(state: NamespaceState, cuts: ReadonlyMap<string, number>): boolean {
    return state.needs.every(({ members, revision }) =>
      members.every((member) => {
        const line = this.lines.get(member);
        if (member === state.name || line === undefined) return true;
        // A state that stays hidden does not count, because it can contain the member's part of the release.
        const shown = line.queue[(cuts.get(member) ?? 0) - 1]?.revision ?? line.shown;
        return line.epoch === this.epoch && shown >= revision;
      }),
    );
  }

  private onHeldTooLong(): void {
    this.timer = undefined;
    const lines = [...this.lines];
    const queued = lines.flatMap(([, line]) => line.queue);
    const replaced = lines.filter(([, line]) => line.epoch < this.epoch).map(([name]) => name);
    assert(queued.length + replaced.length > 0, 'the timer of the gate is set only while something is held');
    this.timer = this.options.clock.setTimer(this.options.holdMs, () => this.onHeldTooLong());
    const newest = queued.reduce((most, state) => (state.revision > most ? state.revision : most), 0n);
    for (const name of this.lateFor(queued)) this.options.catchUp(name, newest);
    for (const name of replaced) this.options.catchUp(name, undefined);
  }

  /**
   * The namespaces that have not reached the revision that another one needs, as far as they follow the
   * current store.
   */
  private lateFor(queued: readonly NamespaceState[]): ReadonlySet<string> {
    const late = new Set<string>();
    for (const { members, revision } of queued.flatMap((state) => state.needs)) {
      for (const member of members) {
        const line = this.lines.get(member);
        if (line !== undefined && line.epoch === this.epoch && line.position < revision) late.add(member);
      }
    }
    return late;
  }
}
