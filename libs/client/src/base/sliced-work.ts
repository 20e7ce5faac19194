import { AsyncResource } from 'node:async_hooks';
import { type Clock, nextTurn } from './runtime.js';
import { throwUncaught } from './uncaught.js';

/** A job that may be interrupted wherever it yields. */
export type Steps<T = void> = Generator<void, T, void>;

/** A function is one step, and may return further ones. */
export type Job = Steps | (() => Steps | void);

/** The time that all sliced work together gets in one turn of the event loop. */
const sliceMs = 8;
export const itemsPerStep = 64;
/** A longer backlog is worked off at once. That slows the source down, so a slow subscriber cannot fill the memory. */
const longestBacklog = 256;

export function* forEachInSteps<T>(items: Iterable<T>, each: (item: T) => void): Steps {
  if (Array.isArray(items)) return yield* forEachOfArray(items as T[], each);
  let count = 0;
  for (const item of items) {
    each(item);
    if (++count % itemsPerStep === 0) yield;
  }
}

/** An iterator makes an object for each item until the loop is compiled, and a first state is over by then. */
function* forEachOfArray<T>(items: readonly T[], each: (item: T) => void): Steps {
  for (let from = 0; from < items.length; from += itemsPerStep) {
    items.slice(from, from + itemsPerStep).forEach((item) => each(item));
    if (from + itemsPerStep <= items.length) yield;
  }
}

/**
 * The slice of the current turn. Only time that passes inside of work counts. So work is never interrupted on a
 * simulated clock, which stands still meanwhile.
 */
class Slice {
  private spentMs = 0;
  /** The time at which the running work began. Work that it starts counts as part of it. */
  private since: number | undefined;
  private isRenewing = false;
  private readonly waiting = new Set<() => void>();

  constructor(private readonly clock: Clock) {}

  get isSpent(): boolean {
    return this.spentMs + (this.since === undefined ? 0 : this.clock.monotonic() - this.since) >= sliceMs;
  }

  /** `work` must not throw. */
  spend(work: () => void): void {
    if (this.since !== undefined) return work();
    const since = (this.since = this.clock.monotonic());
    work();
    this.spentMs += this.clock.monotonic() - since;
    this.since = undefined;
    if (this.spentMs === 0 || this.isRenewing) return;
    this.isRenewing = true;
    void nextTurn().then(() => this.renew());
  }

  /** Calls back in a later turn, after all that wait already. The slice must be spent. */
  wait(resume: () => void): void {
    this.waiting.add(resume);
  }

  private renew(): void {
    this.isRenewing = false;
    this.spentMs = 0;
    for (const resume of this.waiting) {
      if (this.isSpent) return;
      this.waiting.delete(resume);
      resume();
    }
  }
}

const slices = new WeakMap<Clock, Slice>();

/**
 * Runs jobs one after the other without holding the event loop. A job runs within `add` while the slice of this turn
 * lasts, and goes on in later turns otherwise. All work on one clock shares the slice and takes turns.
 */
export class SlicedWork {
  private readonly slice: Slice;
  /** The first job. Mostly it is the only one, and the backlog needs no memory. */
  private current: Job | undefined;
  private readonly backlog: Job[] = [];
  private isRunning = false;
  private isWaiting = false;
  private isStopped = false;

  constructor(clock: Clock) {
    this.slice = slices.get(clock) ?? new Slice(clock);
    slices.set(clock, this.slice);
  }

  get isIdle(): boolean {
    return this.current === undefined;
  }

  /** An error ends its job only. It is thrown as an uncaught one, like that of a subscriber. */
  add(job: Job): void {
    if (this.isStopped) return;
    if (this.current === undefined) this.current = job;
    else this.backlog.push(job);
    if (!this.isRunning) this.proceed();
  }

  /** Works off all jobs now, whatever time that takes. It does nothing when a job calls it. */
  flush(): void {
    while (!this.isRunning && this.current !== undefined) this.slice.spend(this.run);
  }

  /** Drops all jobs, even one that has begun. */
  stop(): void {
    this.isStopped = true;
    this.current = undefined;
    this.backlog.length = 0;
  }

  private get mayStep(): boolean {
    return this.current !== undefined && (this.backlog.length >= longestBacklog || !this.slice.isSpent);
  }

  private proceed(): void {
    if (this.mayStep) this.slice.spend(this.run);
    if (this.current !== undefined && !this.isWaiting) this.wait();
  }

  private readonly run = (): void => {
    this.isRunning = true;
    do this.step();
    while (this.mayStep);
    this.isRunning = false;
  };

  private step(): void {
    const job = this.current;
    try {
      const rest = typeof job === 'function' ? job() : job?.next().done === false ? job : undefined;
      this.current = rest === undefined || this.isStopped ? this.backlog.shift() : rest;
    } catch (error) {
      this.current = this.backlog.shift();
      throwUncaught(error);
    }
  }

  private wait(): void {
    this.isWaiting = true;
    // The jobs must not go on in the asynchronous context of other work: it says which locks a caller holds.
    const context = new AsyncResource('ConclaveSlicedWork');
    this.slice.wait(() => {
      this.isWaiting = false;
      context.runInAsyncScope(() => this.proceed());
    });
  }
}
