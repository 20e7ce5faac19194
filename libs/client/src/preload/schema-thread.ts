import { type Worker } from 'node:worker_threads';
import { InvalidArgumentError } from '../base/errors.js';
import { nodeRuntime, type Timer } from '../base/runtime.js';
import { type Environment } from '../process/marks.js';
import { type Exports, type SchemaCheck } from './schema.js';
import { type SchemaFile, type SchemaResult, startThread } from './thread.js';

/** Below the limit of a validator, so that a factory that hangs loses its thread. */
const checkMs = 20_000;
/** A rejection takes several checks, and preflight waits only a few seconds. After that, the thread's memory is released. */
const idleMs = 10_000;
const exitViolation = 'a config file has exited with';

export interface SchemaThreadOptions {
  /** Starts a new thread for each check, because a reused one keeps the packages that it has loaded. */
  readonly isolatesChecks?: boolean;
  /** Converts valid variables again if a result cannot be copied from the thread. Undefined if it cannot. */
  readonly convert?: (variables: Environment) => Promise<Exports | undefined>;
}

/** Runs config files in a thread, which has its own `process.env` and its own modules. One check runs at a time. */
export class SchemaThread {
  private worker: Worker | undefined;
  private idle: Timer | undefined;
  private queue: Promise<unknown> = Promise.resolve();

  constructor(
    private readonly name: string,
    private readonly files: readonly SchemaFile[],
    private readonly options: SchemaThreadOptions = {},
  ) {}

  readonly check: SchemaCheck = async (variables, onValid) => {
    const result = this.queue.then(() => this.run(variables));
    this.queue = result.catch(() => undefined);
    const { violations, values, isPartial, failure } = await result;
    if (failure !== undefined)
      throw new InvalidArgumentError(`cannot use the schema ${this.name}: ${failure}`);
    if (violations.length > 0 || values === undefined) return violations;
    onValid?.((isPartial === true ? await this.options.convert?.(variables) : undefined) ?? values);
    return violations;
  };

  /** True if loading the files with these variables reads one of the selected ones, or ends the thread. */
  async loadingDependsOn(variables: Environment, isSelected: (name: string) => boolean): Promise<boolean> {
    const { violations, reads = [] } = await this.run(variables);
    this.stop();
    return reads.some(isSelected) || violations.some((violation) => violation.startsWith(exitViolation));
  }

  private async run(variables: Environment): Promise<SchemaResult> {
    this.idle?.cancel();
    const worker = (this.worker ??= this.start());
    const result = await responseOf(worker, variables);
    if (result.isReusable && this.options.isolatesChecks !== true)
      this.idle = nodeRuntime.clock.setTimer(idleMs, () => this.stop());
    else this.stop();
    return result;
  }

  private start(): Worker {
    const worker = startThread({ kind: 'schema', files: this.files }, {});
    const forget = (): void => void (this.worker === worker && (this.worker = undefined));
    // Work that a factory has started can fail after the check. That must not reach the application.
    return worker.on('error', forget).on('exit', forget);
  }

  private stop(): void {
    void this.worker?.terminate();
    this.worker = undefined;
  }
}

function responseOf(worker: Worker, variables: Environment): Promise<SchemaResult> {
  return new Promise((resolve) => {
    const settle = (result: SchemaResult): void => {
      timer.cancel();
      worker.off('message', settle).off('error', onError).off('exit', onExit).unref();
      resolve(result);
    };
    const fail = (violation: string): void => settle({ violations: [violation], isReusable: false });
    const onError = (error: unknown): void => fail(error instanceof Error ? error.message : String(error));
    const onExit = (code: number): void => fail(`${exitViolation} ${code}`);
    const timer = nodeRuntime.clock.setTimer(checkMs, () =>
      fail(`the config files did not finish within ${checkMs} ms`),
    );
    worker.on('message', settle).on('error', onError).on('exit', onExit).ref();
    worker.postMessage(variables, []);
  });
}
