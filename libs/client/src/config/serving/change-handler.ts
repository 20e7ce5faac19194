import { AsyncLocalStorage } from 'node:async_hooks';
import { type Subscription } from 'rxjs';
import { type OnConfigWarning } from '../../base/config-warning.js';
import { type Duration, durationMs } from '../../base/duration.js';
import { InvalidArgumentError } from '../../base/errors.js';
import { type Clock, type Timer } from '../../base/runtime.js';
import { changesOf, type ConfigChange, type ConfigRef } from './config-ref.js';
import { type HandlerResult, type Receiver, type Ticket } from './namespace-outcomes.js';
import { keysThatDiffer, valuesDiffer } from '../values/converted-values.js';
import { snapshotOf } from '../../base/snapshot-of.js';

export type ConfigChangeHandler<C> = (change: ConfigChange<C>) => void | Promise<void>;

export interface ChangeOptions<C extends object = object> {
  /**
   * Calls the handler only when one of these properties changes. The argument still lists all changes. Default:
   * all.
   */
  readonly keys?: readonly (keyof C & string)[];
  /** Also calls the handler with the first value, at startup. Default: false. */
  readonly initial?: boolean;
  /** Calls the handler only after this time without a further change; default 0. */
  readonly debounce?: Duration;
  /**
   * `latest` combines the changes that arrive during a call. `all` queues one call per change. Default:
   * `latest`.
   */
  readonly concurrency?: 'latest' | 'all';
  /** A call that takes longer fails the release, until it succeeds. It is not interrupted. Default 45 s. */
  readonly timeout?: Duration;
}

/** Receives what one handler does with each change. */
export interface HandlerRecord {
  readonly cause: Receiver;
  open(isInitial: boolean): Ticket;
  settle(tickets: readonly Ticket[], result: HandlerResult): void;
  /** Lets changes wait again that were failed only because an earlier call took too long. */
  reopen(tickets: readonly Ticket[]): void;
  /** The reason to report for an error. */
  reasonOf(error: unknown): string;
}

export interface HandlerContext<C> {
  readonly name: string;
  readonly clock: Clock;
  readonly record: HandlerRecord;
  readonly call: ConfigChangeHandler<C>;
  readonly warn: OnConfigWarning;
}

interface Waiting<C> {
  readonly change: ConfigChange<C>;
  readonly tickets: readonly Ticket[];
}

/** Identifies the handler call from which some code runs. */
const callers = new AsyncLocalStorage<object>();

/** The default timeout outlasts TypeORM's retries, and ends before the default of `--wait`. @throws InvalidArgumentError */
export function handlerTimes(
  { debounce = 0, timeout = '45s' }: Pick<ChangeOptions, 'debounce' | 'timeout'>,
  label: string,
): { readonly debounceMs: number; readonly timeoutMs: number } {
  const timeoutMs = durationMs(timeout, `${label} timeout`);
  if (timeoutMs === 0) throw new InvalidArgumentError(`${label} timeout: must be greater than 0`);
  return { debounceMs: durationMs(debounce, `${label} debounce`), timeoutMs };
}

/**
 * Passes the changes of a config class to a function, one call at a time.
 *
 * Invariants: the calls are in the order of the releases and do not overlap. The `previous` of a call is the
 * `current` of the last call, or a later value that caused no call because none of the `keys` changed. No
 * call begins after `stop`, or after the client has closed. Every ticket is settled.
 */
export class ChangeHandler<C extends object> {
  private readonly subscription: Subscription;
  private readonly times: ReturnType<typeof handlerTimes>;
  private readonly waiting: Waiting<C>[] = [];
  /** The last value that was passed on or skipped. */
  private seen: Readonly<C>;
  private running: Promise<void> | undefined;
  private currentCall: object | undefined;
  private timer: Timer | undefined;
  private phase: 'held' | 'started' | 'stopped' = 'held';

  constructor(
    private readonly ref: ConfigRef<C>,
    private readonly options: ChangeOptions<C>,
    private readonly context: HandlerContext<C>,
  ) {
    this.times = handlerTimes(options, context.name);
    this.seen = snapshotOf(ref);
    this.subscription = changesOf(ref, options.keys).subscribe({
      next: (change) => this.onChange(change),
      complete: () => this.preventCalls(),
    });
  }

  /** Adds the changes that happened before this handler existed. Call it right after the constructor. */
  catchUp(changes: readonly ConfigChange<C>[]): void {
    this.seen = changes[0]?.previous ?? this.seen;
    for (const change of changes) this.onChange(change);
  }

  /** Allows calls from now on. */
  start(): void {
    if (this.phase !== 'held') return;
    this.phase = 'started';
    if (this.options.initial === true) {
      const [value, { revision }] = [snapshotOf(this.ref), this.ref];
      const changedKeys = Object.keys(value) as (keyof C)[];
      const change = { previous: value, current: value, changedKeys, revision, cause: 'initial' } as const;
      this.seen = value;
      this.running = this.run({ change, tickets: [...this.dropWaiting(), this.context.record.open(true)] });
    } else if (this.waiting.length > 0) this.due();
  }

  /** Prevents further calls. Resolves when the running call has ended, or at once within that call. */
  async stop(): Promise<void> {
    this.subscription.unsubscribe();
    this.preventCalls();
    if (this.currentCall === undefined || callers.getStore() !== this.currentCall) await this.ended();
  }

  /** Resolves when no call is running. */
  async ended(): Promise<void> {
    await this.running;
  }

  private preventCalls(): void {
    this.phase = 'stopped';
    this.timer?.cancel();
    this.context.record.settle(this.dropWaiting(), 'skipped');
  }

  private onChange(change: ConfigChange<C>): void {
    const { previous, current } = change;
    const isCombined = this.options.concurrency !== 'all';
    // A starting provider may have read the value that this change rolls back, so the two must not cancel out.
    if (this.phase === 'held' && isCombined && !this.differs(this.seen, current)) this.seen = previous;
    const earlier = isCombined ? this.dropWaiting() : [];
    const own = this.differs(previous, current) ? [this.context.record.open(false)] : [];
    this.waiting.push({ change, tickets: [...earlier, ...own] });
    if (this.phase === 'started') this.due();
  }

  private waitingTickets(): readonly Ticket[] {
    return this.waiting.flatMap(({ tickets }) => tickets);
  }

  private dropWaiting(): readonly Ticket[] {
    return this.waiting.splice(0).flatMap(({ tickets }) => tickets);
  }

  private differs(one: Readonly<C>, other: Readonly<C>): boolean {
    return valuesDiffer(one, other, this.options.keys);
  }

  private due(): void {
    const { debounceMs } = this.times;
    if (debounceMs === 0) return this.proceed();
    this.timer?.cancel();
    this.timer = this.context.clock.setTimer(debounceMs, () => {
      this.timer = undefined;
      this.proceed();
    });
  }

  private proceed(): void {
    // A running call continues with the waiting changes by itself.
    this.running ??= this.run(undefined);
  }

  private async run(first: Waiting<C> | undefined): Promise<void> {
    // Waits until all classes have the values of the release.
    await Promise.resolve();
    let next = first ?? this.next();
    while (next !== undefined && this.phase === 'started') {
      await this.call(next);
      next = this.timer === undefined ? this.next() : undefined;
    }
    if (next !== undefined) this.context.record.settle(next.tickets, 'skipped');
    this.running = undefined;
  }

  /** Never rejects. */
  private async call({ change, tickets }: Waiting<C>): Promise<void> {
    const { name, clock, record, call, warn } = this.context;
    const { timeoutMs } = this.times;
    const reason = `${name} did not finish within ${timeoutMs} ms; if it hangs, restart the instance`;
    // It repeats, because the changes that arrive later wait for this call too.
    const expire = (): void => {
      record.settle([...tickets, ...this.waitingTickets()], { reason });
      timer = clock.setTimer(timeoutMs, expire);
    };
    let timer = clock.setTimer(timeoutMs, () => {
      warn({
        code: 'handler-failed',
        message: `${reason}, because it gets no further change until it returns`,
      });
      expire();
    });
    try {
      await callers.run((this.currentCall = {}), call, change);
      // This success ends the failure, but says nothing about the later values.
      record.reopen(this.waitingTickets());
      record.settle(tickets, 'succeeded');
    } catch (error) {
      record.settle(tickets, { reason: record.reasonOf(error) });
    } finally {
      this.currentCall = undefined;
      timer.cancel();
    }
  }

  private next(): Waiting<C> | undefined {
    for (let each = this.waiting.shift(); each !== undefined; each = this.waiting.shift()) {
      const { change, tickets } = each;
      const previous = this.seen;
      this.seen = change.current;
      const changedKeys = keysThatDiffer(previous, change.current);
      if (this.differs(previous, change.current))
        return { change: { ...change, previous, changedKeys }, tickets };
      this.context.record.settle(tickets, 'skipped');
    }
    return undefined;
  }
}
