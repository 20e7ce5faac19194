import { filter, firstValueFrom, Subject } from 'rxjs';
import { ApplicationPhase } from '../../base/application-phase.js';

type Callback = () => void | Promise<void>;

/**
 * Start and end of a Nest application, for parts of the SDK that are no providers.
 *
 * Invariant: everything that was started is stopped once, and nothing is started after the stop.
 */
export class Lifecycle {
  private phase: 'starting' | 'running' | 'stopped' = 'starting';
  private readonly starting: Callback[] = [];
  private readonly bootstrapping: (() => void)[] = [];
  private readonly stopping: Callback[] = [];
  private readonly closing: (() => void)[] = [];
  /** Unlike `phase`, which follows the SDK's own work, this covers the hooks of all modules. */
  readonly application = new ApplicationPhase();
  private readonly awaited = new Set<ApplicationPhase | 'bootstrap' | 'start'>(['start', 'bootstrap']);
  private readonly clients$ = new Subject<string>();
  /** True once a provider that fails is that of a lazy module, and does not end the application. */
  isCreated = false;

  constructor() {
    this.application.defer();
  }

  get isRunning(): boolean {
    return this.phase === 'running';
  }

  get isStopped(): boolean {
    return this.phase === 'stopped';
  }

  /** Resolves at the next {@link announceClient} of this connection. */
  clientCreated(name: string): Promise<unknown> {
    return firstValueFrom(this.clients$.pipe(filter((each) => each === name)));
  }

  announceClient(name: string): void {
    this.clients$.next(name);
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

  /** Registers a callback for the phase `up`. It is called at once in that phase, and never after a stop. */
  onUp(callback: () => void): void {
    if (this.application.current === 'up') callback();
    else this.application.on('up', callback);
  }

  /** Makes a client's phase follow the application's. @param isManual the application also waits for its `markUp()`. */
  lead(client: ApplicationPhase, isManual: boolean): void {
    if (isManual) this.awaited.add(client);
    // Without the option, the call is for a bootstrap hook that never returns.
    client.defer(() => this.arrived(isManual ? client : 'bootstrap'));
    this.onUp(() => client.up());
    this.application.on('stopping', () => client.stop());
  }

  /** What keeps the application from being up. */
  get awaits(): 'start' | 'bootstrap' | 'markUp' {
    if (this.awaited.has('start')) return 'start';
    return this.awaited.has('bootstrap') ? 'bootstrap' : 'markUp';
  }

  /** Registers a callback for the end of the last hook. */
  onClosed(callback: () => void): void {
    this.closing.push(callback);
  }

  /** Registers a callback for the end of all bootstrap hooks, also after a stop. It is called at once if they have ended. */
  onBootstrapEnd(callback: () => void): void {
    if (this.awaited.has('bootstrap')) this.bootstrapping.push(callback);
    else callback();
  }

  endBootstrap(): void {
    this.arrived('bootstrap');
  }

  close(): void {
    for (const callback of this.closing.splice(0)) callback();
  }

  start(): void {
    if (this.phase !== 'starting') return;
    this.phase = 'running';
    for (const callback of this.starting.splice(0)) void callback();
    this.arrived('start');
  }

  private arrived(step: ApplicationPhase | 'bootstrap' | 'start'): void {
    if (this.awaited.delete(step) && this.awaited.size === 0) this.application.up();
    if (step === 'bootstrap') for (const callback of this.bootstrapping.splice(0)) callback();
  }

  async stop(): Promise<void> {
    if (this.phase === 'stopped') return;
    this.phase = 'stopped';
    await Promise.allSettled(this.stopping.splice(0).map(async (callback) => callback()));
  }
}
