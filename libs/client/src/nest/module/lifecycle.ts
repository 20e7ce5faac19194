type Callback = () => void | Promise<void>;

/**
 * Start and end of a Nest application, for parts of the SDK that are no providers.
 *
 * Invariant: everything that was started is stopped once, and nothing is started after the stop.
 */
export class Lifecycle {
  private phase: 'starting' | 'running' | 'stopped' = 'starting';
  private readonly starting: Callback[] = [];
  private readonly stopping: Callback[] = [];
  private readonly closing: (() => void)[] = [];
  /** Undefined once they have been called. */
  private bootstrapping: (() => void)[] | undefined = [];

  get isRunning(): boolean {
    return this.phase === 'running';
  }

  get isStopped(): boolean {
    return this.phase === 'stopped';
  }

  /**
   * Registers a callback for the start of the application, after every onModuleInit. It is called at once
   * when the application already runs, and never when it has ended.
   */
  onStart(callback: Callback): void {
    if (this.phase === 'starting') this.starting.push(callback);
    else if (this.phase === 'running') void callback();
  }

  /**
   * Registers a callback for the end of the application, which waits for it. It is called at once when the
   * application has already ended.
   */
  onStop(callback: Callback): void {
    if (this.phase === 'stopped') void callback();
    else this.stopping.push(callback);
  }

  /** Registers a callback for the end of every module's onApplicationBootstrap. After that, it is called at once. */
  onBootstrapped(callback: () => void): void {
    if (this.bootstrapping === undefined) callback();
    else this.bootstrapping.push(callback);
  }

  /** Registers a callback for onApplicationShutdown, when the server has closed. */
  onClosed(callback: () => void): void {
    this.closing.push(callback);
  }

  endBootstrap(): void {
    const callbacks = this.bootstrapping ?? [];
    this.bootstrapping = undefined;
    for (const callback of callbacks) callback();
  }

  close(): void {
    for (const callback of this.closing.splice(0)) callback();
  }

  start(): void {
    if (this.phase !== 'starting') return;
    this.phase = 'running';
    for (const callback of this.starting.splice(0)) void callback();
  }

  async stop(): Promise<void> {
    if (this.phase === 'stopped') return;
    this.phase = 'stopped';
    await Promise.allSettled(this.stopping.splice(0).map(async (callback) => callback()));
  }
}
