import { setTimeout as delay } from 'node:timers/promises';
import { MemberProcess } from '../../members/member-process.js';
import { type Strain } from './strain.js';

const answerWithinMs = 30_000;

/** A member whose event loop and memory are measured from inside, by `member-probe.ts`. */
export class ProbedMember {
  private signals = 0;

  private constructor(readonly process: MemberProcess) {}

  static async create(): Promise<ProbedMember> {
    const nodeArguments = [`--import=${new URL('./member-probe.js', import.meta.url).href}`];
    const flags = ['--bcrypt-cost=4'];
    return new ProbedMember(await MemberProcess.create('conclave', { nodeArguments, flags }));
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
