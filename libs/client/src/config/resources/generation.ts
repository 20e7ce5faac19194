import { ClosedError } from '../../base/errors.js';
import { type Clock, type Timer } from '../../base/runtime.js';
import { type HeldResource } from './resource.js';

export interface GenerationContext<T> {
  readonly clock: Clock;
  readonly dispose: (value: T) => unknown;
  /** Called before the disposal, if the deadline has ended these holds. */
  readonly onOverdue: (holds: number) => void;
}

/** Invariant: the object is disposed of exactly once, after `retire`, and before the deadline only without holds. */
export class Generation<C, T> {
  /** Each hold has its own signal, so that the listeners of finished operations do not accumulate. */
  private readonly holds = new Set<AbortController>();
  private deadline: Timer | undefined;
  private begin: (() => void) | undefined;
  private isEnded = false;
  /** True when the deadline has ended a hold. */
  isInterrupted = false;

  constructor(
    readonly config: Readonly<C>,
    readonly value: T,
    private readonly context: GenerationContext<T>,
  ) {}

  hold(): HeldResource<T> {
    const hold = new AbortController();
    this.holds.add(hold);
    const release = (): void => {
      if (this.holds.delete(hold) && this.holds.size === 0) this.end();
    };
    return { value: this.value, signal: hold.signal, release, [Symbol.dispose]: release };
  }

  /** Call it once. It settles with the result of `dispose`. */
  async retire(drainMs: number): Promise<void> {
    await new Promise<void>((resolve) => {
      this.begin = resolve;
      if (this.holds.size === 0) this.end();
      else this.deadline = this.context.clock.setTimer(drainMs, () => this.end());
    });
    await this.context.dispose(this.value);
  }

  private end(): void {
    if (this.begin === undefined || this.isEnded) return;
    this.isEnded = true;
    this.deadline?.cancel();
    this.isInterrupted = this.holds.size > 0;
    if (this.isInterrupted) this.context.onOverdue(this.holds.size);
    for (const hold of [...this.holds])
      hold.abort(new ClosedError('the resource was replaced or closed, and its drain time has passed'));
    this.begin();
  }
}
