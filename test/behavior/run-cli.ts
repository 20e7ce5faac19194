import { setTimeout } from 'node:timers/promises';
import { runClientCommand } from '../../apps/cli/src/main.js';
import { visible } from '../../apps/cli/src/table.js';
import { type InteractiveTerminal } from '../../apps/cli/src/terminal.js';
import { type CommandResult } from '../e2e/server/command.js';

export interface CliOptions {
  /** All variables of the command. It inherits none. */
  readonly environment?: NodeJS.ProcessEnv;
  readonly input?: Buffer | string;
  /** Makes input and output a terminal, at which the user types these lines. */
  readonly typed?: readonly string[];
  /** Default: the built-in `fetch`, because this process has loaded it. */
  readonly fetch?: typeof fetch;
}

/**
 * Runs a command of apps/cli to its end in this process. The result has the form of `runCommand`.
 * Start a process instead for `run`, `lock`, `--help` and the commands of apps/server.
 *
 * @param words the command line after `conclave`, beginning with the command.
 */
export async function runCli(words: readonly string[], options?: CliOptions): Promise<CommandResult> {
  const run = new CliRun(words, options);
  const code = await run.exitCode;
  return { code, stdout: run.stdout, stderr: run.stderr };
}

/** A running command, with its output so far. */
export class CliRun {
  readonly exitCode: Promise<number>;
  stdout = Buffer.alloc(0);
  stderr = '';
  private output = '';
  private readonly pipe = { isClosed: false };
  private readonly interruptHandlers: (() => void)[] = [];

  constructor(words: readonly string[], options: CliOptions = {}) {
    this.exitCode = exitCodeOf(words, this.terminal(options));
  }

  /** Both stdout and stderr, in the order of writing. */
  printed(): string {
    return this.output;
  }

  /** Presses Ctrl+C. Resolves with the exit code. */
  interrupt(): Promise<number> {
    for (const handler of this.interruptHandlers.splice(0)) handler();
    return this.exitCode;
  }

  /** Ends a command such as `config watch`, which has no handler for Ctrl+C. */
  closeOutput(): Promise<number> {
    this.pipe.isClosed = true;
    return this.exitCode;
  }

  private terminal({ environment = {}, input = '', typed, fetch }: CliOptions): InteractiveTerminal {
    const { pipe } = this;
    const lines = [...(typed ?? [])];
    const write = (bytes: Uint8Array): void => {
      this.stdout = Buffer.concat([this.stdout, bytes]);
      this.output += Buffer.from(bytes).toString();
    };
    const tell = (line: string): void => {
      this.stderr += `${visible(line)}\n`;
      this.output += `${visible(line)}\n`;
    };
    return {
      wait: (milliseconds) => setTimeout(milliseconds),
      now: () => performance.now(),
      wallClock: { now: () => Date.now(), offsetMsAt: () => 0 },
      environment,
      fetch,
      userName: 'test',
      write,
      tell,
      print: (line) => write(Buffer.from(`${visible(line)}\n`)),
      printDocument: (text) => write(Buffer.from(`${text}\n`)),
      get isOutputClosed() {
        return pipe.isClosed;
      },
      isInputTerminal: typed !== undefined,
      isOutputTerminal: typed !== undefined,
      showProgress: typed && tell,
      readInput: () => Promise.resolve(Buffer.from(input)),
      askSecret: () => Promise.resolve(lines.shift() ?? ''),
      interruption: () => new Promise((resolve) => this.interruptHandlers.push(() => resolve(true))),
    };
  }
}

async function exitCodeOf(words: readonly string[], terminal: InteractiveTerminal): Promise<number> {
  let exitCode = 0;
  await runClientCommand(words, { terminal, done: (code) => void (exitCode = code) });
  return exitCode;
}
