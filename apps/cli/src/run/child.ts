import { type Launch, type Outcome, type SignalTarget } from '../supervision/messages.js';
import { type Launcher, type RunHost } from './run-host.js';

/** One run of the command. */
export class Child {
  /** Resolves after the whole session has exited. */
  readonly outcome: Promise<Outcome>;
  private readonly exit = new AbortController();
  /** Aborts when the command exits, even if other processes of its session are still being stopped. */
  readonly exited: AbortSignal = this.exit.signal;

  constructor(
    private readonly supervisor: Launcher,
    launch: Launch,
    private readonly wait: RunHost['wait'],
  ) {
    const onExit = (): void => this.exit.abort();
    this.outcome = supervisor.run({ ...launch, stopsLeftovers: true }, onExit).finally(onExit);
  }

  get isRunning(): boolean {
    return !this.exited.aborted;
  }

  /** Resolves to the outcome if the command exits within this time. */
  async exitWithin(ms: number): Promise<Outcome | undefined> {
    await this.wait(ms, this.exited).catch(() => undefined);
    return this.isRunning ? undefined : this.outcome;
  }

  signal(signal: NodeJS.Signals, target: SignalTarget): void {
    this.supervisor.signal(signal, target);
  }

  async stop(): Promise<void> {
    this.supervisor.stop();
    await this.outcome;
  }
}

export function hasSucceeded(outcome: Outcome): boolean {
  return outcome.kind === 'exited' && 'code' in outcome.status && outcome.status.code === 0;
}

export function describeOutcome(outcome: Outcome): string {
  if (outcome.kind === 'not-executed') return `could not be executed (${outcome.code})`;
  if (outcome.kind !== 'exited') return 'lost its watchdog process';
  const { status } = outcome;
  return 'code' in status ? `exited with ${status.code}` : `was killed by ${status.signal}`;
}
