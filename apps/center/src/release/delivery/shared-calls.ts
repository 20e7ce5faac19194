/** Lets concurrent callers with the same key share one call. It keeps nothing after the call. */
export class SharedCalls<T> {
  private readonly running = new Map<string, Promise<T>>();
  private readonly queued = new Map<string, Promise<T>>();

  /** Shares the running call, if there is one. For results that do not depend on when the call began. */
  join(key: string, call: () => Promise<T>): Promise<T> {
    let result = this.running.get(key);
    if (result === undefined) {
      result = call().finally(() => this.running.delete(key));
      this.running.set(key, result);
    }
    return result;
  }

  /** Shares the next call, so the result includes every change that preceded this request for it. */
  next(key: string, call: () => Promise<T>): Promise<T> {
    let result = this.queued.get(key);
    if (result === undefined) {
      const start = (): Promise<T> => {
        this.queued.delete(key);
        return this.join(key, call);
      };
      result = (this.running.get(key) ?? Promise.resolve()).then(start, start);
      this.queued.set(key, result);
    }
    return result;
  }
}
