import { stripVTControlCharacters } from 'node:util';
import { type Launch, type Outcome } from '../supervision/messages.js';
import { Supervisor } from '../supervision/supervisor.js';
import { describeOutcome, hasSucceeded } from './child.js';
import { type ConfigFiles } from './config-files.js';
import { withFileVariables } from './file-plan.js';
import { environmentWith, type Rendering } from './rendering.js';
import { type RunPlan } from './run-plan.js';

const keptOutputMax = 64 * 1024;
const shownOutputMax = 1_000;
const graceMs = 500;
/** The SDK gives a health check 5 s. */
const healthTimeoutMs = 4_000;

interface Failure {
  /** Such as `--check exited with 1`. It omits the command, which may contain credentials. */
  readonly reason: string;
  readonly output: string;
}

/** Runs the shell commands of `--check` and `--health`. */
export class Checks {
  private readonly closing = new AbortController();

  constructor(
    private readonly plan: RunPlan,
    private readonly files: ConfigFiles,
    private readonly log: (message: string) => void,
  ) {}

  /**
   * Returns the violations, which every viewer of the app can read.
   *
   * @param current the check can also read the secrets of the configuration in use.
   */
  async validate(
    candidate: Rendering,
    current: Rendering | undefined,
    signal: AbortSignal,
  ): Promise<string[]> {
    const { plan, files } = this;
    if (plan.checks.length === 0) return [];
    const paths = files.writeCandidates(candidate.contents);
    try {
      const environment = withFileVariables(environmentWith(plan, candidate), paths);
      const failures = await this.runAll('--check', plan.checks, environment, plan.checkTimeoutMs, signal);
      const secrets = [...candidate.secrets, ...(current?.secrets ?? [])];
      return failures.map(({ reason, output }) => {
        // A candidate's name is random, and preflight recognizes a known violation by its text.
        const text = paths.reduce((all, path, at) => all.replaceAll(path, () => plan.files[at].path), output);
        return this.violation(reason, text, secrets);
      });
    } finally {
      files.discard(paths);
    }
  }

  /** The output is discarded, because it may contain secrets. */
  async health(current: Rendering): Promise<{ healthy: boolean; reason: string }> {
    const { plan, closing } = this;
    const environment = environmentWith(plan, current);
    const failures = await this.runAll(
      '--health',
      plan.healthChecks,
      environment,
      healthTimeoutMs,
      closing.signal,
    );
    if (failures.length === 0) return { healthy: true, reason: '--health passed' };
    return { healthy: false, reason: failures.map(({ reason }) => reason).join('; ') };
  }

  /** Stops the checks that are running. */
  close(): void {
    this.closing.abort();
  }

  /** A check can quote a secret in any encoding, so masking is not enough for output that leaves the machine. */
  private violation(reason: string, output: string, secrets: readonly string[]): string {
    const masked = [...secrets]
      .sort((a, b) => b.length - a.length)
      .reduce((text, secret) => text.replaceAll(secret, '[secret]'), output);
    const line = stripVTControlCharacters(masked).replace(/\s+/g, ' ').trim();
    const shown = line.length > shownOutputMax ? `…${line.slice(-shownOutputMax)}` : line;
    if (shown === '') return reason;
    if (secrets.length === 0) return `${reason}: ${shown}`;
    this.log(`--check printed: ${shown}`);
    return `${reason}; see the instance's log for its output`;
  }

  /** The commands run concurrently, so that the time limit of one is also that of all. */
  private async runAll(
    flag: string,
    scripts: readonly string[],
    environment: Launch['environment'],
    timeoutMs: number,
    signal: AbortSignal,
  ): Promise<readonly Failure[]> {
    const runs = scripts.map((script) => this.run(script, environment, timeoutMs, signal));
    // After an abort, every command must have stopped before the next candidate is checked.
    await Promise.allSettled(runs);
    return (await Promise.all(runs)).flatMap(({ failure, output }, at) => {
      const name = scripts.length === 1 ? flag : `${flag} ${at + 1} of ${scripts.length}`;
      return failure === undefined ? [] : [{ reason: `${name} ${failure}`, output }];
    });
  }

  private async run(
    script: string,
    environment: Launch['environment'],
    timeoutMs: number,
    signal: AbortSignal,
  ): Promise<{ readonly failure: string | undefined; readonly output: string }> {
    let output = '';
    const supervisor = await Supervisor.start((text) => (output = (output + text).slice(-keptOutputMax)));
    const command = ['/bin/sh', '-c', script] as const;
    const running = supervisor.run({ command, environment, graceMs, stopsLeftovers: true }, () => undefined);
    const stop = (): void => supervisor.stop();
    const timer = setTimeout(stop, timeoutMs);
    const signals = [signal, this.closing.signal];
    for (const each of signals) each.addEventListener('abort', stop);
    if (signals.some(({ aborted }) => aborted)) stop();
    const outcome = await running;
    clearTimeout(timer);
    for (const each of signals) each.removeEventListener('abort', stop);
    for (const each of signals) each.throwIfAborted();
    return { failure: failureOf(outcome, timeoutMs), output };
  }
}

function failureOf(outcome: Outcome, timeoutMs: number): string | undefined {
  if (hasSucceeded(outcome)) return undefined;
  return outcome.kind === 'stopped' ? `did not finish within ${timeoutMs} ms` : describeOutcome(outcome);
}
