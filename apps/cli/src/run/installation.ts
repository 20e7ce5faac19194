import { type Outcome } from '../supervision/messages.js';
import { Supervisor } from '../supervision/supervisor.js';
import { Child, describeOutcome, hasSucceeded } from './child.js';
import { type ConfigFile } from './config-file.js';
import { environmentWith, type Rendering, sameVariables } from './rendering.js';
import { type RunPlan } from './run-plan.js';

/** What it takes to give a configuration to the command. `unavailable` means a restart that is not allowed. */
export type Step = 'start' | 'reload' | 'restart' | 'unavailable';

/** Requests to exit. SIGHUP is not among them, because it makes many servers reload. */
const stopSignals: readonly NodeJS.Signals[] = ['SIGINT', 'SIGQUIT', 'SIGTERM'];

/** The command and its file, with the configuration that they have now. */
export class Installation {
  child: Child | undefined;
  current: Rendering | undefined;
  /** Resolves when the last change has settled: to the reason if the command did not survive it. */
  failure: Promise<string | undefined> = Promise.resolve(undefined);
  /** The number of restarts and settle times in progress. */
  private changes = 0;
  private readonly stop = new AbortController();
  /** Aborts, with the signal as its reason, when the user requests an exit. No command starts after that. */
  readonly stopping: AbortSignal = this.stop.signal;
  private readonly forwarded = new Set<NodeJS.Signals>();

  constructor(
    private readonly plan: RunPlan,
    private readonly file: ConfigFile | undefined,
    private readonly onExit: () => void,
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

  /** If this rejects, the command and the file are unchanged. Calls must not overlap. */
  async install(next: Rendering, step: Exclude<Step, 'unavailable'>): Promise<void> {
    const { signal, isService } = this.plan;
    const mayFinish = this.child === undefined || !isService;
    if (step === 'reload') {
      this.writeFile(next);
      // Workers often die of the signal that makes their parent reload.
      if (signal !== undefined) this.child?.signal(signal, 'leader');
    } else if (!(await this.launch(next))) return;
    this.current = next;
    this.forwarded.clear();
    const exit = this.child?.exitWithin(this.plan.settleMs) ?? Promise.resolve(undefined);
    this.changes++;
    this.failure = exit.then((outcome) => {
      this.changes--;
      return outcome && this.failureOf(outcome, mayFinish);
    });
  }

  writeFile({ content = '' }: Rendering): void {
    this.file?.replace(content);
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
    const supervisor = await Supervisor.start();
    const previous = this.child;
    this.changes++;
    try {
      if (this.stopping.aborted) return false;
      this.writeFile(next);
      await previous?.stop();
      if (this.stopping.aborted) return false;
      const launch = { command, graceMs, environment };
      this.child = new Child(supervisor, launch);
      void this.child.outcome.then(this.onExit);
      return true;
    } finally {
      this.changes--;
      if (this.child === previous) supervisor.cancel();
    }
  }

  private failureOf(outcome: Outcome, mayFinish: boolean): string | undefined {
    if (mayFinish && hasSucceeded(outcome)) return undefined;
    const signal =
      outcome.kind === 'exited' && 'signal' in outcome.status ? outcome.status.signal : undefined;
    if (signal !== undefined && this.forwarded.has(signal)) this.stop.abort(signal);
    return `the command ${describeOutcome(outcome)} within ${this.plan.settleMs} ms of receiving it`;
  }
}
