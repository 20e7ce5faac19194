const capacity = 1_000;

/** Sessions that could not be written to a full store. They are valid only in this process. */
export class LocalSessions<Session> {
  private readonly sessions = new Map<string, { readonly session: Session; readonly expiresAt: number }>();

  /** @param now a monotonic time in milliseconds. */
  constructor(
    private readonly lifetimeMs: number,
    private readonly now: () => number = () => performance.now(),
  ) {}

  /** At capacity, the oldest session ends. */
  add(key: string, session: Session): void {
    const [oldest] = this.sessions.keys();
    if (oldest !== undefined && this.sessions.size >= capacity) this.sessions.delete(oldest);
    this.sessions.set(key, { session, expiresAt: this.now() + this.lifetimeMs });
  }

  find(key: string): Session | undefined {
    const found = this.sessions.get(key);
    return found !== undefined && this.now() < found.expiresAt ? found.session : undefined;
  }

  delete(key: string): void {
    this.sessions.delete(key);
  }
}
