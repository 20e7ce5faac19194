interface Wait {
  /** The items that cannot end before this wait does. */
  readonly callers: readonly object[];
  readonly resolve: () => void;
}

/** The unsettled work of a leader, which its resignation waits for. Each item is an opaque token. */
export class LeaderWork {
  private readonly items = new Set<object>();
  private waits: Wait[] = [];

  get isIdle(): boolean {
    return this.items.size === 0;
  }

  has(item: object): boolean {
    return this.items.has(item);
  }

  begin(): object {
    const item = {};
    this.items.add(item);
    return item;
  }

  end(item: object): void {
    this.items.delete(item);
    this.wake();
  }

  idle(): Promise<void> {
    return this.othersEnded([]);
  }

  /** Resolves when all items but the callers have ended. Callers do not wait for each other, which would deadlock. */
  othersEnded(callers: readonly object[]): Promise<void> {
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
