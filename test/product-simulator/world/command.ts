import { type Launcher } from '../../../apps/cli/src/run/run-host.js';
import { type Launch, type Outcome } from '../../../apps/cli/src/supervision/messages.js';
import { type Harm, harmsOf } from './builds.js';
import { type Process } from './time.js';

const stopMs = 500;
/** An application that cannot connect gives up after this time, as with TypeORM. */
const retriesMs = 30_000;

export interface CommandTraits {
  readonly startMs: number;
  /** True when it keeps retrying instead of exiting, which only a health check can notice. */
  readonly mayHang: boolean;
  /** Default: the harm that one of the values names. */
  readonly harmOf?: (values: readonly string[]) => Harm | undefined;
}

/** One run of an application that reads variables at its start. With a harmful value, it never comes up. */
export class Command implements Launcher {
  state: 'prepared' | 'starting' | 'up' | 'ended' = 'prepared';
  hasBeenUp = false;
  /** The values of its variables. */
  values: readonly string[] = [];
  harm: Harm | undefined;
  private end: (outcome: Outcome) => void = () => undefined;

  constructor(
    private readonly process: Process,
    private readonly traits: CommandTraits,
    private readonly onLaunch: (command: Command) => void,
  ) {}

  run({ environment }: Launch): Promise<Outcome> {
    const variables = Object.entries(environment).filter(([name]) => name.startsWith('APP_'));
    this.values = variables.map(([, value = '']) => value);
    this.harm = this.traits.harmOf ? this.traits.harmOf(this.values) : harmsOf(new Map(variables)).at(0);
    this.state = 'starting';
    this.onLaunch(this);
    const { harm, traits, process } = this;
    const exit = (): void => this.end({ kind: 'exited', status: { code: 1 } });
    if (harm === undefined) process.setTimer(traits.startMs, () => this.comeUp());
    else if (harm.kind === 'crash' || harm.kind === 'stop') process.setTimer(harm.delayMs, exit);
    else if (!traits.mayHang) process.setTimer(retriesMs, exit);
    return new Promise((resolve) => {
      this.end = (outcome) => {
        this.state = 'ended';
        resolve(outcome);
      };
    });
  }

  signal(signal: NodeJS.Signals): void {
    this.process.setTimer(stopMs, () => this.end({ kind: 'exited', status: { signal } }));
  }

  stop(): void {
    this.process.setTimer(stopMs, () => this.end({ kind: 'stopped' }));
  }

  cancel(): void {
    this.state = 'ended';
  }

  private comeUp(): void {
    if (this.state !== 'starting') return;
    this.state = 'up';
    this.hasBeenUp = true;
  }
}
