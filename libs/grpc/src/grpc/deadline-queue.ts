import { type Runtime, type Timer } from '../runtime.js';

/** Something that must end at its deadline. */
export interface Expiring {
  /**
   * The deadline in milliseconds, on the clock of {@link Runtime.now}. Must not change while the entry is
   * queued.
   */
  readonly deadline: number;
  /** True when it has ended already. The queue then only removes it. */
  readonly isSettled: boolean;
  /**
   * Called once when the deadline has passed and the entry is not settled. It must settle the entry and call
   * {@link DeadlineQueue.noteSettled}.
   */
  expire(): void;
}

/**
 * A queue with fewer entries is never swept. A settled call keeps its request and response alive, so with a high
 * minimum, every minor garbage collection would copy megabytes.
 */
const sweepEntriesMin = 64;

/**
 * Keeps the deadlines of all calls of a server or channel with a single timer. It is a binary heap from which
 * settled entries are removed late. A timer for each call would cost more than all other bookkeeping of a
 * trivial unary call.
 *
 * Invariant: `heap[i].deadline <= heap[2i+1].deadline` and `heap[2i+2].deadline`; the timer is set for a time
 * at or before the smallest deadline whenever the heap is not empty; at least half of the entries are live
 * after a sweep.
 */
export class DeadlineQueue {
  private heap: Expiring[] = [];
  private settledCount = 0;
  private timer: Timer | undefined;
  private timerDeadline = Infinity;

  constructor(private readonly runtime: Runtime) {}

  get size(): number {
    return this.heap.length;
  }

  add(entry: Expiring): void {
    this.heap.push(entry);
    this.siftUp(this.heap.length - 1);
    if (entry.deadline < this.timerDeadline) this.arm();
  }

  /** An entry in the queue has become settled. Call this once per entry. Amortised constant time. */
  noteSettled(): void {
    this.settledCount++;
    if (this.heap.length >= sweepEntriesMin && this.settledCount * 2 > this.heap.length) this.sweep();
  }

  close(): void {
    this.timer?.cancel();
    this.timer = undefined;
    this.timerDeadline = Infinity;
    this.heap = [];
    this.settledCount = 0;
  }

  private arm(): void {
    this.timer?.cancel();
    this.timer = undefined;
    this.timerDeadline = Infinity;
    const first = this.heap[0];
    if (first === undefined) return;
    this.timerDeadline = first.deadline;
    this.timer = this.runtime.after(first.deadline - this.runtime.now(), () => this.fire());
  }

  private fire(): void {
    this.timer = undefined;
    this.timerDeadline = Infinity;
    const now = this.runtime.now();
    for (let first = this.heap[0]; first !== undefined; first = this.heap[0]) {
      if (!first.isSettled && first.deadline > now) break;
      this.removeFirst();
      if (!first.isSettled) first.expire();
      this.settledCount = Math.max(0, this.settledCount - 1);
    }
    this.arm();
  }

  private removeFirst(): void {
    const last = this.heap.pop() as Expiring;
    if (this.heap.length === 0) return;
    this.heap[0] = last;
    this.siftDown(0);
  }

  private sweep(): void {
    this.heap = this.heap.filter((entry) => !entry.isSettled);
    this.settledCount = 0;
    for (let i = (this.heap.length >> 1) - 1; i >= 0; i--) this.siftDown(i);
    if (this.heap.length === 0) this.arm();
  }

  private siftUp(start: number): void {
    const heap = this.heap;
    const entry = heap[start] as Expiring;
    let index = start;
    while (index > 0) {
      const parentIndex = (index - 1) >> 1;
      const parent = heap[parentIndex] as Expiring;
      if (parent.deadline <= entry.deadline) break;
      heap[index] = parent;
      index = parentIndex;
    }
    heap[index] = entry;
  }

  private siftDown(start: number): void {
    const heap = this.heap;
    const entry = heap[start] as Expiring;
    let index = start;
    for (;;) {
      let childIndex = 2 * index + 1;
      if (childIndex >= heap.length) break;
      const right = heap[childIndex + 1];
      if (right !== undefined && right.deadline < (heap[childIndex] as Expiring).deadline) childIndex++;
      const child = heap[childIndex] as Expiring;
      if (child.deadline >= entry.deadline) break;
      heap[index] = child;
      index = childIndex;
    }
    heap[index] = entry;
  }
}
