import { type Clock } from '../../base/runtime.js';
import { type Leadership } from '../../concurrency/elections/leadership.js';
import { interruptionWarning } from '../../concurrency/elections/leader-task.js';
import { type Drain, LiveLeadership, performAsLeader } from '../../concurrency/elections/live-leadership.js';
import { logFailure } from '../methods/log-failure.js';
import { logger } from '../module/logger.js';
import { type ApplicationWork, warnOfUnfinished } from '../shutdown/application-work.js';

/** What a listener needs from the application. */
export interface RoleDependencies {
  readonly clock: Clock;
  readonly drain: Drain;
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
 * Invariant: the two kinds of calls alternate, beginning with an election. `@OnDeposed` waits for `@OnElected` only
 * while the leadership lasts.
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
  }

  /** Resolves when all calls have settled. */
  settled(): Promise<void> {
    return this.told;
  }

  private async lead(leadership: Leadership): Promise<void> {
    if (leadership.stopping.aborted || !leadership.isHeld()) return;
    await Promise.all([this.deposeAtEnd(leadership), this.tell('elected', leadership, leadership)]);
  }

  /** The next leader must not start while this one is still stopping. A client of another SDK copy cannot wait for that. */
  private deposeAtEnd(leadership: Leadership): Promise<void> {
    const { work, drain } = this.surroundings;
    const { promise: deposed, resolve } = Promise.withResolvers<void>();
    const depose = async (how: string): Promise<void> => {
      // The leadership can end inside any check of the application, or while the process exits.
      await Promise.resolve();
      resolve(await this.tell('deposed', leadership, how));
    };
    if (leadership instanceof LiveLeadership) {
      leadership.finishWith(depose);
      void work.track(Promise.race([deposed, leadership.done]));
    } else void leadership.done.then(depose);
    void leadership.done.then((how) => {
      // A shutdown names all unfinished work by itself.
      if (how === 'closed' && !work.stopping.aborted) warnOfUnfinished([...this.running], drain.ms);
    });
    return deposed;
  }

  /**
   * Calls all methods for an event. Never rejects: the error of a method is logged, and affects no other
   * method.
   */
  private async tell(event: RoleEvent, leadership: Leadership, news: Leadership | string): Promise<void> {
    await Promise.all(
      this.methods[event].map((method) => performAsLeader(leadership, () => this.call(method, event, news))),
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
