import { EventQueue, type SimulatedEvent } from './event-queue.js';
import { type Fate } from './fate.js';
import { type Trace } from './trace.js';
import { Violation } from './violation.js';

/** The number of events between two rounds of Node's event loop. */
const eventsPerLoopTurn = 10_000;

/**
 * With this many events in one simulated second, members answer each other without end, and the run fails.
 */
const stormEvents = 200_000;

/** Simulated time: one queue of events. After each event all microtasks run. Nothing else makes time pass. */
export class Schedule {
  /** Monotonic milliseconds since the start of the run. */
  now = 0;
  private readonly queue = new EventQueue();
  private order = 0;
  private failure: unknown;
  /** The present simulated second, and the number of its events so far. */
  private second = 0;
  private eventsOfSecond = 0;

  constructor(
    private readonly fate: Fate,
    private readonly trace: Trace,
    /** True when events of one moment come in random order, and not in the order in which they were set. */
    private readonly shufflesTies: boolean,
  ) {}

  /** Runs `run` after `delayMs`. */
  after(delayMs: number, label: string, run: () => void): SimulatedEvent {
    return this.push(delayMs, 0, label, run);
  }

  /** Runs `run` after all other events of that moment, like the end of a turn. */
  atTurnEnd(delayMs: number, run: () => void): SimulatedEvent {
    return this.push(delayMs, 1, 'turn ends', run);
  }

  note(text: string): void {
    this.trace.note(this.now, text);
  }

  /** Ends the run with this error, even when it happens where an exception would be lost. */
  fail(reason: unknown): void {
    this.failure ??= reason;
  }

  /**
   * Runs events until `isDone` returns true or until `untilMs`. @throws the error of `fail`, or of an event
   */
  async run(untilMs: number, isDone: () => boolean): Promise<boolean> {
    // Everything scheduled since the last event runs before the next one. This is needed when the caller
    // itself runs in a tick, because Node would run the other ticks first.
    await Promise.resolve();
    await microtasksDone();
    for (let events = 1; ; events++) {
      if (events % eventsPerLoopTurn === 0) await eventLoopTurns();
      if (this.failure !== undefined) throw this.failure as Error;
      if (isDone()) return true;
      const event = this.queue.pop();
      if (event === undefined) return false;
      if (event.cancelled) continue;
      if (event.time > untilMs) {
        this.queue.push(event);
        this.now = untilMs;
        return false;
      }
      this.now = event.time;
      this.countEvent();
      this.trace.note(event.time, event.label);
      event.run();
      await microtasksDone();
    }
  }

  /** Runs until the condition holds. @throws Violation of the property if that takes longer than `ms`. */
  async within(property: string, what: string, ms: number, isSo: () => boolean): Promise<void> {
    if (await this.run(this.now + ms, isSo)) return;
    if (!isSo()) throw new Violation(property, `after ${ms} ms it is not so that ${what}`);
  }

  private countEvent(): void {
    const second = Math.floor(this.now / 1_000);
    if (second !== this.second) this.eventsOfSecond = 0;
    this.second = second;
    if (++this.eventsOfSecond < stormEvents) return;
    throw new Violation(
      'R11',
      `${stormEvents} events within a simulated second: something repeats itself without end`,
    );
  }

  private push(delayMs: number, rank: number, label: string, run: () => void): SimulatedEvent {
    const order = ++this.order;
    const tie = this.shufflesTies && rank === 0 ? this.fate.at('tie', 0, order) : 0;
    const time = this.now + Math.max(0, delayMs);
    const event = { time, rank, tie, order, label, run, cancelled: false };
    this.queue.push(event);
    return event;
  }
}

/**
 * Resolves when all microtasks have run. The run waits for nothing else. A tick requested in a microtask runs
 * when the queue of microtasks is empty. It needs no round of the event loop, which would cost a system call
 * per event.
 */
function microtasksDone(): Promise<void> {
  return new Promise((resolve) => process.nextTick(resolve));
}

/** Lets the process handle its signals, timers and messages. */
function eventLoopTurns(): Promise<void> {
  return new Promise((resolve) => setImmediate(resolve));
}
