import { settledWithin } from '../../base/cancellation.js';
import { type Clock } from '../../base/runtime.js';
import { type Leadership } from '../../concurrency/elections/leadership.js';
import { interruptionWarning } from '../../concurrency/elections/leader-task.js';
import { LiveLeadership, performAsLeader } from '../../concurrency/elections/live-leadership.js';
import { logFailure } from '../methods/log-failure.js';
import { logger } from '../module/logger.js';
import { type ApplicationWork, warnOfUnfinished } from '../shutdown/application-work.js';

/** What a listener needs from the application. */
export interface RoleDependencies {
  readonly clock: Clock;
  readonly drainMs: number;
  readonly work: ApplicationWork;
  /**
   * True when this listener logs changes of the leadership. False when the client has a logger and does it.
   */
  readonly logs: boolean;
}

export type RoleEvent = 'elected' | 'deposed';

/**
 * Calls the `@OnElected` and `@OnDeposed` methods of one instance for one election.
 *
 * Invariant: the two kinds of calls alternate, beginning with an election, and each waits for the one before.
 * A leadership that ends before its first call causes no calls at all.
 */
export class RoleListener {
  private readonly methods: Record<RoleEvent, string[]> = { elected: [], deposed: [] };
  /** The calls in progress, as `Class.method`. */
  private readonly running = new Set<string>();
  private told: Promise<void> = Promise.resolve();

  constructor(
    private readonly instance: object,
    private readonly election: string,
    private readonly surroundings: RoleDependencies,
    /** Called when an `@OnElected` method throws while its leadership continues. */
    private readonly failed: (title: string, error: unknown) => void,
  ) {}

  add(event: RoleEvent, method: string): void {
    this.methods[event].push(method);
  }

  /** Reports a leadership. Called for each one, in order. */
  follow(leadership: Leadership): void {
    this.told = this.told.then(() => this.lead(leadership));
    // A lost lease must not be revoked before `@OnDeposed` has settled. Any earlier, this would block a resignation.
    const { told } = this;
    void leadership.done.then(() => leadership.waitUntil(told));
  }

  /** Resolves when all calls have settled. */
  settled(): Promise<void> {
    return this.told;
  }

  private async lead(leadership: Leadership): Promise<void> {
    if (leadership.stopping.aborted || !leadership.isHeld()) return;
    const { clock, drainMs, work } = this.surroundings;
    let deposed: Promise<void> | undefined;
    this.beforeHandover(leadership, () => (deposed = this.tell('deposed', 'resigned')));
    const elected = this.tell('elected', leadership);
    const how = await leadership.done;
    // A shutdown names all unfinished work by itself.
    if (how === 'closed' && !work.stopping.aborted) warnOfUnfinished([...this.running], drainMs);
    // The wait is limited, so that a handler that does not stop cannot prevent the report of the end.
    await settledWithin(clock, drainMs, elected);
    await (deposed ?? this.tell('deposed', how));
  }

  /** The next leader must not start while this one is still stopping. A client of another SDK copy cannot wait for that. */
  private beforeHandover(leadership: Leadership, stop: () => Promise<void>): void {
    if (!(leadership instanceof LiveLeadership)) return;
    const stopped = new Promise((resolve) => leadership.finishWith(() => stop().then(resolve)));
    void this.surroundings.work.track(Promise.race([stopped, leadership.done]));
  }

  /**
   * Calls all methods for an event. Never rejects: the error of a method is logged, and affects no other
   * method.
   */
  private async tell(event: RoleEvent, news: Leadership | string): Promise<void> {
    await Promise.all(
      this.methods[event].map((method) => {
        const call = (): Promise<void> => this.call(method, event, news);
        return typeof news === 'object' ? performAsLeader(news, call) : call();
      }),
    );
  }

  private async call(method: string, event: RoleEvent, news: Leadership | string): Promise<void> {
    const handlers = this.instance as Record<string, (news: unknown) => unknown>;
    const title = `${this.instance.constructor.name}.${method}`;
    this.running.add(title);
    try {
      await this.surroundings.work.track(Promise.resolve(handlers[method]?.(news)), title);
    } catch (error) {
      if (news instanceof LiveLeadership && news.isOwnLoss(error)) {
        logger.warn(interruptionWarning(title, this.election, error).message);
        // If the leadership survived, the instance would lead without the method's work.
        void news.stepDown();
        return;
      }
      logFailure(`${title}, on being ${event} in '${this.election}'`, error);
      if (typeof news === 'object' && news.isHeld() && !news.stopping.aborted) this.failed(title, error);
    } finally {
      this.running.delete(title);
    }
  }
}
