import { vi } from 'vitest';
import { type RunningCommand } from '../server/running-command.js';
import { type Container, type LocalContainers, readyLine } from './local-containers.js';

/** A pattern for a command line, and what the platform does for the pattern's groups. */
export type Rule = readonly [RegExp, (...groups: string[]) => unknown];

/** Stands in for Compose or Kubernetes: it interprets the command lines of a runbook, and restarts failed members. */
export abstract class LocalPlatform {
  private readonly running = new Map<string, RunningCommand>();
  protected abstract readonly rules: readonly Rule[];

  /** @param password what the operator enters for root. */
  constructor(
    readonly containers: LocalContainers,
    protected readonly password: string,
  ) {}

  /** The member with this name, as it would be started now. */
  abstract container(name: string): Container;

  /** @throws Error for a line that no rule covers, so that none is skipped. */
  async run(...lines: readonly string[]): Promise<void> {
    for (const line of lines) {
      const rule = this.rules.find(([pattern]) => pattern.test(line));
      if (rule === undefined) throw new Error(`no rule for: ${line}`);
      await rule[1](...rule[0].exec(line)!.slice(1));
    }
  }

  async ready(...names: readonly string[]): Promise<void> {
    await Promise.all(names.map((name) => this.running.get(name)!.says(readyLine)));
  }

  async stop(...names: readonly string[]): Promise<void> {
    const commands = names.flatMap((name) => this.running.get(name) ?? []);
    for (const name of names) this.running.delete(name);
    await Promise.all(commands.map((command) => command.stop('SIGKILL')));
  }

  async remove(): Promise<void> {
    this.running.clear();
    await this.containers.sandbox.remove();
  }

  /** Runs a command in a member's container. A change of members is retried until the previous one has settled. */
  exec(name: string, line: string): Promise<string> {
    const container = this.container(name);
    const command = line.startsWith('sh -c ') ? ['sh', '-c', line.slice(7, -1)] : line.split(' ');
    const once = (): Promise<string> =>
      this.containers.run({ ...container, command, env: this.cliVariables(container) });
    return line.startsWith('conclave member')
      ? vi.waitFor(once, { timeout: 120_000, interval: 500 })
      : once();
  }

  protected cliVariables({ env }: Container): Readonly<Record<string, string>> {
    return { ...env, CONCLAVE_ENDPOINTS: 'http://localhost:2379', CONCLAVE_PASSWORD: this.password };
  }

  /** @param restarts true if the member starts again after it exits, as a pod does. */
  protected start(name: string, container: Container, restarts = false): void {
    if (this.running.has(name)) return;
    const command = this.containers.start(container);
    this.running.set(name, command);
    void command.ended().then(() => {
      if (this.running.get(name) !== command) return;
      this.running.delete(name);
      if (restarts) this.start(name, container, true);
    });
  }

  /** Runs a member in the foreground, and presses Ctrl+C once it serves. */
  protected async runUntilReady(container: Container): Promise<void> {
    const command = this.containers.start(container);
    await command.says(readyLine);
    await command.stop('SIGINT');
  }
}
