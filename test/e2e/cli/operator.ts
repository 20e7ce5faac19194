import { type CliOptions, CliRun } from '../../behavior/run-cli.js';

type Line = string | readonly string[];

/** Runs commands against the given endpoints. A string is split at spaces. */
export class Operator {
  constructor(
    private readonly endpoints: string,
    private readonly environment: Readonly<Record<string, string>> = {},
  ) {}

  start(line: Line, options: CliOptions = {}): CliRun {
    const environment = {
      CONCLAVE_ENDPOINTS: this.endpoints,
      ...this.environment,
      ...options.environment,
    };
    return new CliRun(typeof line === 'string' ? line.split(' ') : line, { ...options, environment });
  }

  /** Rejects with the exit code and stderr when the command fails. */
  async run(line: Line, options?: CliOptions): Promise<CliRun> {
    const run = this.start(line, options);
    const exitCode = await run.exitCode;
    if (exitCode !== 0) throw new Error(`exit ${exitCode}: ${run.stderr}`);
    return run;
  }

  async text(line: Line, options?: CliOptions): Promise<string> {
    return (await this.run(line, options)).stdout.toString();
  }

  async json<T = unknown>(line: string): Promise<T> {
    return JSON.parse(await this.text(`${line} -w=json`)) as T;
  }
}
