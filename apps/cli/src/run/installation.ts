import { type Outcome } from '../supervision/messages.js';
import { Child, describeOutcome, hasSucceeded } from './child.js';
import { type ConfigFiles } from './config-files.js';
import { environmentWith, type Rendering, sameVariables } from './rendering.js';
import { type RunHost } from './run-host.js';
import { type RunPlan } from './run-plan.js';

/** What it takes to give a configuration to the command. `unavailable` means a restart that is not allowed. */
export type Step = 'start' | 'reload' | 'restart' | 'unavailable';

/** Resolves to undefined when the application is up, and otherwise to the reason. The signal aborts at its end. */
export type AwaitUp = (signal: AbortSignal) => Promise<string | undefined>;

export interface Start {
  readonly child: Child;
  readonly rendering: Rendering;
  readonly failure: Installation['failure'];
}

/** Requests to exit. SIGHUP is not among them, because it makes many servers reload. */
const stopSignals: readonly NodeJS.Signals[] = ['SIGINT', 'SIGQUIT', 'SIGTERM'];

/** The command and its files, with the configuration that they have now. */
export class Installation {
  child: Child | undefined;
  current: Rendering | undefined;
  /** Resolves when the last change has settled: to the reason if the command did not survive it, or is not up. */
  failure: Promise<string | undefined> = Promise.resolve(undefined);
  /** When the command got its current configuration. */
  changedAt = 0;
  private onStart: (start: Start) => void = () => undefined;
  readonly firstStart = new Promise<Start>((resolve) => (this.onStart = resolve));
  /** The number of restarts and settle times in progress. */
  private changes = 0;
  private readonly stop = new AbortController();
  /** Aborts, with the signal as its reason, when the user requests an exit. No command starts after that. */
  readonly stopping: AbortSignal = this.stop.signal;
  private readonly forwarded = new Set<NodeJS.Signals>();

  constructor(
    private readonly plan: RunPlan,
    private readonly files: ConfigFiles,
    private readonly host: RunHost,
    private readonly onExit: () => void,
    private readonly onLaunch: (rendering: Rendering) => void,
  ) {}

  get isRunning(): boolean {
    return this.child?.isRunning === true;
  }

  /** A command that is starting or reloading may fail a health check. */
  get isChanging(): boolean {
    return this.changes > 0;
  }

  stepTo(next: Rendering): Step {
    const { restarts, signal } = this.plan;
    if (!this.isRunning || this.current === undefined) return 'start';
    if (!sameVariables(next, this.current)) return restarts ? 'restart' : 'unavailable';
    return restarts && signal === undefined ? 'restart' : 'reload';
  }

  /** If this rejects, the command and the files are unchanged. Calls must not overlap. */
  async install(next: Rendering, step: Exclude<Step, 'unavailable'>, awaitUp?: AwaitUp): Promise<void> {
    const { signal, isService } = this.plan;
    const mayFinish = this.child === undefined || !isService;
    if (step === 'reload') {
      this.writeFiles(next);
      // Workers often die of the signal that makes their parent reload.
      if (signal !== undefined) this.child?.signal(signal, 'leader');
    } else if (!(await this.launch(next))) return;
    this.current = next;
    this.changedAt = this.host.now();
    this.forwarded.clear();
    this.changes++;
    this.failure = this.settle(mayFinish, awaitUp).finally(() => this.changes--);
    if (this.child !== undefined) this.onStart({ child: this.child, rendering: next, failure: this.failure });
  }

  /** Waits again for a start whose wait was interrupted. */
  resume(awaitUp: AwaitUp): void {
    this.changes++;
    this.failure = this.untilUp(awaitUp).finally(() => this.changes--);
  }

  writeFiles({ contents }: Rendering): void {
    this.files.replace(contents);
  }

  forward(signal: NodeJS.Signals): void {
    const isStop = stopSignals.includes(signal);
    this.forwarded.add(signal);
    this.child?.signal(signal, isStop ? 'session' : 'leader');
    if (isStop || (signal === 'SIGHUP' && this.child === undefined)) this.stop.abort(signal);
  }

  /** Returns false if the user has requested an exit meanwhile. */
  private async launch(next: Rendering): Promise<boolean> {
    const { command, graceMs } = this.plan;
    const environment = { ...environmentWith(this.plan, next), ...this.plan.credentials };
    const supervisor = await this.host.startLauncher();
    const previous = this.child;
    this.changes++;
    try {
      if (this.stopping.aborted) return false;
      this.writeFiles(next);
      await previous?.stop();
      if (this.stopping.aborted) return false;
      this.onLaunch(next);
      const launch = { command, graceMs, environment };
      this.child = new Child(supervisor, launch, this.host.wait);
      void this.child.outcome.then(this.onExit);
      return true;
    } finally {
      this.changes--;
      if (this.child === previous) supervisor.cancel();
    }
  }

  private async settle(mayFinish: boolean, awaitUp: AwaitUp | undefined): Promise<string | undefined> {
    const { child, plan } = this;
    const early = await child?.exitWithin(plan.settleMs);
    if (early !== undefined)
      return this.failureOf(early, mayFinish, `within ${plan.settleMs} ms of receiving it`);
    return awaitUp && this.untilUp(awaitUp);
  }

  private async untilUp(awaitUp: AwaitUp): Promise<string | undefined> {
    const { child, stopping } = this;
    if (child === undefined) return undefined;
    const problem = await awaitUp(AbortSignal.any([child.exited, stopping]));
    return problem === undefined || child.isRunning
      ? problem
      : this.failureOf(await child.outcome, false, 'before it was up');
  }

  private failureOf(outcome: Outcome, mayFinish: boolean, when: string): string | undefined {
    if (mayFinish && hasSucceeded(outcome)) return undefined;
    const signal =
      outcome.kind === 'exited' && 'signal' in outcome.status ? outcome.status.signal : undefined;
    if (signal !== undefined && this.forwarded.has(signal)) this.stop.abort(signal);
    return `the command ${describeOutcome(outcome)} ${when}`;
  }
}
