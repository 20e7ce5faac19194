import { stripVTControlCharacters } from 'node:util';
import { type Launch, type Outcome } from '../supervision/messages.js';
import { Supervisor } from '../supervision/supervisor.js';
import { describeOutcome, hasSucceeded } from './child.js';
import { type ConfigFile } from './config-file.js';
import { environmentWith, type Rendering } from './rendering.js';
import { type RunPlan } from './run-plan.js';

const keptOutputMax = 64 * 1024;
const shownOutputMax = 1_000;
const graceMs = 500;
/** The SDK gives a health check 5 s. */
const healthTimeoutMs = 4_000;

/** Runs the shell commands of `--check` and `--health`. */
export class Checks {
  private readonly closing = new AbortController();

  constructor(
    private readonly plan: RunPlan,
    private readonly file: ConfigFile | undefined,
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
    const { plan, file } = this;
    if (plan.check === undefined) return [];
    const path = file?.writeCandidate(candidate.content ?? '');
    try {
      const environment = { ...environmentWith(plan, candidate), CONCLAVE_CONFIG_FILE: path };
      const { failure, output } = await this.run(plan.check, environment, plan.checkTimeoutMs, signal);
      if (failure === undefined) return [];
      // The candidate's name is random, and preflight recognizes a known violation by its text.
      const text = file && path ? output.replaceAll(path, () => file.path) : output;
      return [this.violation(failure, text, [...candidate.secrets, ...(current?.secrets ?? [])])];
    } finally {
      if (path !== undefined) file?.discard(path);
    }
  }

  /** The output is discarded, because it may contain secrets. */
  async health(script: string, current: Rendering): Promise<{ healthy: boolean; reason: string }> {
    const environment = environmentWith(this.plan, current);
    const { failure } = await this.run(script, environment, healthTimeoutMs, this.closing.signal);
    return { healthy: failure === undefined, reason: `--health ${failure ?? 'passed'}` };
  }

  /** Stops the checks that are running. */
  close(): void {
    this.closing.abort();
  }

  /** A check can quote a secret in any encoding, so masking is not enough for output that leaves the machine. */
  private violation(failure: string, output: string, secrets: readonly string[]): string {
    const masked = [...secrets]
      .sort((a, b) => b.length - a.length)
      .reduce((text, secret) => text.replaceAll(secret, '[secret]'), output);
    const line = stripVTControlCharacters(masked).replace(/\s+/g, ' ').trim();
    const shown = line.length > shownOutputMax ? `…${line.slice(-shownOutputMax)}` : line;
    if (shown === '') return `--check ${failure}`;
    if (secrets.length === 0) return `--check ${failure}: ${shown}`;
    this.log(`--check printed: ${shown}`);
    return `--check ${failure}; see the instance's log for its output`;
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
