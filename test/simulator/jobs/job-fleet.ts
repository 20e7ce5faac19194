import { JobCheck, type JobCounts } from '../checks/job-check.js';
import { machineOf, WorkerTrouble } from '../workers/worker-trouble.js';
import { type WorkforceParts } from '../workers/workforce.js';
import { type Member } from '../world/member.js';
import { epochMs } from '../world/simulated-clock.js';
import { Violation } from '../world/violation.js';
import { interrupt, type Interruption, lateJob } from './interruption.js';
import { JobInstance } from './job-instance.js';
import { type JobProfile } from './job-profile.js';

/** Covers the longest run, the lease of a dead instance, and the SDK's longest pause before it retries a write. */
const recoveryMs = 45_000;
const checkEveryMs = 3_000;
const runLeaseMs = 15_000;

/** The instances that share the jobs of a world, their faults, and the requests for runs. */
export class JobFleet {
  private readonly checks: JobCheck[];
  private readonly instances: readonly JobInstance[];
  private readonly trouble: WorkerTrouble;
  private isCalm = false;
  private requests = 0;

  constructor(
    private readonly parts: WorkforceParts,
    private readonly profile: JobProfile,
  ) {
    const { fate, log, schedule } = parts;
    const { jobs, startsAt, skewMs } = profile;
    this.checks = jobs.map((plan) => new JobCheck(plan, log, schedule));
    this.instances = Array.from({ length: profile.instances.workers }, (_, at) => {
      const machine = machineOf(parts, 61 + at);
      machine.wallOffsetMs = startsAt - epochMs + fate.draw('clock skew', at).between(-skewMs, skewMs);
      return new JobInstance(parts, this.checks, machine);
    });
    this.trouble = new WorkerTrouble(parts, this.instances);
  }

  start(): void {
    for (const instance of this.instances) instance.start();
    this.trouble.start();
    if (this.profile.requestEveryMs > 0) this.requestLater();
  }

  broken(member: Member): void {
    for (const { process } of this.instances) process?.broken(member);
  }

  /** There are no further faults, and all wall clocks are corrected. */
  finish(): void {
    this.isCalm = true;
    for (const instance of this.instances) {
      instance.machine.wallOffsetMs = this.profile.startsAt - epochMs;
      instance.isQuick = true;
    }
    this.trouble.stop();
  }

  /** Lets the jobs run in the healed cluster, checks their records, and ends the instances. */
  async end(pause: (ms: number) => Promise<void>): Promise<void> {
    await this.recover(pause);
    const { interruption } = this.profile;
    if (interruption !== undefined) {
      await this.interrupt(interruption, pause);
      await this.recover(pause);
    }
    for (const { process } of this.instances) process?.kill();
    // A delayed renewal can arrive after its instance has ended, and the lease's TTL counts from then.
    const { now } = this.parts.schedule;
    const inFlightMs = Math.max(now, ...this.instances.map(({ machine }) => machine.path.emptyAt)) - now;
    await pause(inFlightMs + runLeaseMs);
  }

  count(): JobCounts {
    const counts: Record<string, number> = {};
    for (const [kind, count] of this.checks.flatMap((check) => Object.entries(check.counts)))
      counts[kind] = (counts[kind] ?? 0) + count;
    return counts;
  }

  private async recover(pause: (ms: number) => Promise<void>): Promise<void> {
    const deadline = this.now + recoveryMs;
    await pause(2 * checkEveryMs);
    do await pause(checkEveryMs);
    while (!this.hasRecovered(deadline));
  }

  private interrupt(kind: Interruption, pause: (ms: number) => Promise<void>): Promise<void> {
    const { fate, log, schedule } = this.parts;
    const { instances } = this;
    const check = new JobCheck(lateJob(this.profile.jobs[0].schedule.change), log, schedule);
    this.checks.push(check);
    for (const instance of instances) instance.schedule(check);
    return interrupt(
      kind,
      { instances, now: () => this.now, pause },
      check,
      fate.draw('interruption of jobs'),
    );
  }

  /** @throws Violation when a record is still wrong at the deadline. */
  private hasRecovered(deadline: number): boolean {
    try {
      for (const check of this.checks) check.end(this.now);
      return true;
    } catch (error) {
      if (error instanceof Violation && this.now < deadline) return false;
      throw error;
    }
  }

  private get now(): number {
    return this.profile.startsAt + this.parts.schedule.now;
  }

  private requestLater(): void {
    const { fate, schedule } = this.parts;
    const draw = fate.draw('request for a run', 0, ++this.requests);
    schedule.after(draw.below(2 * this.profile.requestEveryMs), 'a user requests a run', () => {
      if (this.isCalm) return;
      // The milliseconds identify the request. Scheduled times have none.
      const at = Math.floor(this.now / 1_000) * 1_000 + this.requests;
      const instance = draw.pick(this.instances);
      if (instance.process?.gate.isStopped === false) instance.request(draw.pick(this.profile.jobs).name, at);
      this.requestLater();
    });
  }
}
