interface Wait {
  /** The items that cannot end before this wait does. */
  readonly callers: readonly object[];
  readonly resolve: () => void;
}

/** Unsettled work that a resignation, a job's stop or `close()` waits for. Each item is an opaque token. */
export class AwaitedWork<T extends object = object> {
  private readonly items = new Set<T>();
  private waits: Wait[] = [];

  get isIdle(): boolean {
    return this.items.size === 0;
  }

  [Symbol.iterator](): Iterator<T> {
    return this.items.values();
  }

  has(item: T): boolean {
    return this.items.has(item);
  }

  begin(item: T): T {
    this.items.add(item);
    return item;
  }

  end(item: T): void {
    this.items.delete(item);
    this.wake();
  }

  idle(): Promise<void> {
    return this.othersEnded([]);
  }

  /** Resolves when all items but the callers have ended. Callers do not wait for each other, which would deadlock. */
  othersEnded(callers: readonly T[]): Promise<void> {
    return new Promise((resolve) => {
      this.waits.push({ callers, resolve });
      this.wake();
    });
  }

  private wake(): void {
    if (this.waits.length === 0) return;
    const waiting = new Set(this.waits.flatMap(({ callers }) => callers));
    for (const item of this.items) if (!waiting.has(item)) return;
    const due = this.waits.filter(({ callers }) => callers.length > 0 || this.isIdle);
    this.waits = this.waits.filter((wait) => !due.includes(wait));
    for (const { resolve } of due) resolve();
  }
}
