import { closeSync, cpSync, fsyncSync, openSync, readdirSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { MemberProcess } from '../../members/member-process.js';
import { type Strain } from './strain.js';

const answerWithinMs = 30_000;

/** A member whose event loop and memory are measured from inside, by `member-probe.ts`. */
export class ProbedMember {
  private signals = 0;
  /** The folders with copies of filled data, by what they were filled with. */
  private readonly copies = new Map<object, string>();

  private constructor(readonly process: MemberProcess) {}

  static async create(): Promise<ProbedMember> {
    const nodeArguments = [`--import=${new URL('./member-probe.js', import.meta.url).href}`];
    const flags = ['--bcrypt-cost=4'];
    return new ProbedMember(await MemberProcess.create('conclave', { nodeArguments, flags }));
  }

  /** Starts a new process without data. */
  startEmpty(): Promise<void> {
    return this.startFrom(undefined);
  }

  /**
   * Starts a new process on filled data, so that no flush and no garbage of the filling counts for a job. `fill` runs
   * once for each `filling`.
   */
  async startFilled(filling: object, fill: () => Promise<void>): Promise<void> {
    if (!this.copies.has(filling)) {
      await this.startEmpty();
      await fill();
      await this.process.stop();
      const copy = join(this.process.directory, `filled-${this.copies.size}`);
      renameSync(this.process.dataDirectory, copy);
      this.copies.set(filling, copy);
    }
    await this.startFrom(this.copies.get(filling));
  }

  private async startFrom(copy: string | undefined): Promise<void> {
    const { dataDirectory } = this.process;
    await this.process.stop('SIGKILL');
    rmSync(dataDirectory, { recursive: true, force: true });
    if (copy !== undefined) copyDurably(copy, dataDirectory);
    this.signals = 0;
    await this.process.start();
  }

  /** Measures the member until the returned function is called. */
  async measureStrain(): Promise<() => Promise<Strain>> {
    await this.signal();
    return async () => JSON.parse(await this.signal()) as Strain;
  }

  private async signal(): Promise<string> {
    const line = new RegExp(`probe ${++this.signals} (.*)\n`);
    process.kill(this.process.pid, 'SIGUSR2');
    for (const end = performance.now() + answerWithinMs; performance.now() < end; await delay(1)) {
      const answer = line.exec(this.process.output);
      if (answer !== null) return answer[1];
    }
    throw new Error(`the probe in the member does not answer:\n${this.process.output}`);
  }
}

/** The member's first sync would otherwise write the whole copy, in the middle of a job. */
function copyDurably(from: string, to: string): void {
  cpSync(from, to, { recursive: true });
  for (const name of readdirSync(to, { recursive: true, encoding: 'utf8' })) {
    const file = openSync(join(to, name), 'r');
    fsyncSync(file);
    closeSync(file);
  }
}
