import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process';
import { expect, onTestFinished, vi } from 'vitest';

/** A command in a process group of its own, so that its children do not outlive the test. */
export class Command {
  /** The exit code, or the signal. */
  readonly ended: Promise<number | string>;
  stdout = '';
  output = '';
  hasEnded = false;
  private readonly child: ChildProcessWithoutNullStreams;

  constructor([file, ...words]: readonly string[], cwd: string, env: NodeJS.ProcessEnv) {
    this.child = spawn(file, words, { cwd, env, detached: true });
    this.child.stdout.on('data', (chunk) => (this.stdout += String(chunk)));
    for (const stream of [this.child.stdout, this.child.stderr])
      stream.on('data', (chunk) => (this.output += String(chunk)));
    this.child.stdin.on('error', () => undefined);
    this.ended = new Promise((resolve) =>
      this.child.once('close', (code, signal) => {
        this.hasEnded = true;
        resolve(code ?? signal ?? 'unknown');
      }),
    );
    onTestFinished(() => this.kill());
  }

  get pid(): number | undefined {
    return this.child.pid;
  }

  write(text = '\n'): void {
    this.child.stdin.write(text);
  }

  closeInput(): void {
    this.child.stdin.end();
  }

  signal(signal: NodeJS.Signals): void {
    this.child.kill(signal);
  }

  async exits(code: number | string): Promise<this> {
    expect(await this.ended, this.output).toBe(code);
    return this;
  }

  /** Waits until the standard output matches each pattern. */
  async prints(...patterns: readonly RegExp[]): Promise<void> {
    for (const { source } of patterns) await this.match(new RegExp(`(${source})`, 'g'), 0);
  }

  stop(): Promise<number | string> {
    this.signal('SIGTERM');
    return this.ended;
  }

  /** The URL that the example logs when it listens. */
  url(): Promise<string> {
    return this.match(/Listening on (\S+)\n/g, 0);
  }

  /** The JSON line with this index. */
  async json(index = 0): Promise<unknown> {
    return JSON.parse(await this.match(/^(\{.*\})\n/gm, index));
  }

  private async match(pattern: RegExp, index: number): Promise<string> {
    const find = (): string | undefined => [...this.stdout.matchAll(pattern)].at(index)?.[1];
    await vi
      .waitUntil(() => this.hasEnded || find(), { timeout: 120_000, interval: 20 })
      .catch(() => undefined);
    return find() ?? expect.unreachable(`no match ${index} of ${pattern} in:\n${this.output}`);
  }

  private async kill(): Promise<void> {
    try {
      if (!this.hasEnded) process.kill(-this.child.pid!, 'SIGKILL');
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error;
    }
    await this.ended;
  }
}
