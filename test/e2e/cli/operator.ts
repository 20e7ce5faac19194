import { setTimeout } from 'node:timers/promises';
import { runOperatorCommand } from '../../../apps/cli/src/operator/program.js';
import { visible } from '../../../apps/cli/src/table.js';
import { type InteractiveTerminal } from '../../../apps/cli/src/terminal.js';

export interface Surroundings {
  readonly environment?: Readonly<Record<string, string>>;
  readonly input?: Buffer | string;
  /** Makes input and output a terminal, at which the user types these lines. */
  readonly typed?: readonly string[];
}

/** One command, run in this process because starting a process for each would dominate the test time. */
export class CommandRun {
  readonly exitCode: Promise<number>;
  stdout = Buffer.alloc(0);
  stderr = '';
  interrupt: () => void = () => undefined;

  constructor(words: readonly string[], { environment = {}, input = '', typed }: Surroundings) {
    const lines = [...(typed ?? [])];
    const write = (bytes: Uint8Array): void => void (this.stdout = Buffer.concat([this.stdout, bytes]));
    const print = (line: string): void => write(Buffer.from(`${visible(line)}\n`));
    const tell = (line: string): void => void (this.stderr += `${visible(line)}\n`);
    const terminal: InteractiveTerminal = {
      ...{ environment, write, print, printDocument: print, tell, userName: 'test', isOutputClosed: false },
      isInputTerminal: typed !== undefined,
      isOutputTerminal: typed !== undefined,
      showProgress: typed && tell,
      readInput: () => Promise.resolve(Buffer.from(input)),
      askSecret: () => Promise.resolve(lines.shift() ?? ''),
      wait: (milliseconds) => setTimeout(milliseconds),
      interruption: () => new Promise((resolve) => (this.interrupt = () => resolve(true))),
      now: () => performance.now(),
      wallClock: { now: () => Date.now(), offsetMsAt: () => 0 },
    };
    this.exitCode = runOperatorCommand(words, terminal);
  }
}

type Line = string | readonly string[];

/** Runs commands against the given endpoints. A string is split at spaces. */
export class Operator {
  constructor(
    private readonly endpoints: string,
    private readonly environment: Readonly<Record<string, string>> = {},
  ) {}

  start(line: Line, surroundings: Surroundings = {}): CommandRun {
    const environment = {
      CONCLAVE_ENDPOINTS: this.endpoints,
      ...this.environment,
      ...surroundings.environment,
    };
    return new CommandRun(typeof line === 'string' ? line.split(' ') : line, {
      ...surroundings,
      environment,
    });
  }

  /** Rejects with the exit code and stderr when the command fails. */
  async run(line: Line, surroundings?: Surroundings): Promise<CommandRun> {
    const run = this.start(line, surroundings);
    const exitCode = await run.exitCode;
    if (exitCode !== 0) throw new Error(`exit ${exitCode}: ${run.stderr}`);
    return run;
  }

  async text(line: Line, surroundings?: Surroundings): Promise<string> {
    return (await this.run(line, surroundings)).stdout.toString();
  }

  async json<T = unknown>(line: string): Promise<T> {
    return JSON.parse(await this.text(`${line} -w=json`)) as T;
  }
}
