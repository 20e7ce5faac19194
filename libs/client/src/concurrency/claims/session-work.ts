/**
 * Counts the handles and functions that may still rely on a session's locks. Unlike a claim, they outlast a loss.
 */
export class SessionWork {
  private count = 0;
  private readonly waiters: (() => void)[] = [];

  /** @param whole also counts this work, if it is that of one handle. */
  constructor(private readonly whole?: SessionWork) {}

  get isIdle(): boolean {
    return this.count === 0;
  }

  begin(): void {
    this.whole?.begin();
    this.count += 1;
  }

  /** Call it once for each `begin`. */
  readonly end = (): void => {
    this.whole?.end();
    this.count -= 1;
    if (this.count === 0) while (this.waiters.length > 0) this.waiters.pop()?.();
  };

  /** Counts a function's result until it settles, if it is a promise. Use the returned value in its place. */
  track<T>(result: T): T {
    // Calling `then` on other objects, such as query builders, would start their work.
    if (!(result instanceof Promise)) return result;
    this.begin();
    // A derived promise keeps an unhandled rejection visible, but would lose additions such as `cancel()`.
    if (result.constructor === Promise && Object.getOwnPropertyNames(result).length === 0)
      return result.finally(this.end) as T;
    result.then(this.end, this.end);
    return result;
  }

  async idle(): Promise<void> {
    while (this.count > 0) await new Promise<void>((resolve) => this.waiters.push(resolve));
  }
}
