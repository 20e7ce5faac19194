import { isConclaveError, type JobRun } from '@conclave/client';
import { jobRows } from '@conclave/config-model';
import { jobKeyPrefix, type JobCheck } from '../checks/job-check.js';
import { WorkerProcess, type WorkerMachine, type WorkerParts } from '../workers/worker-process.js';
import { Violation } from '../world/violation.js';
import { CachedParser } from './cached-parser.js';
import { expressionOf } from './calendar.js';
import { namedAs } from './job-transports.js';
import { exceedLimit } from './overdue-run.js';

/** An application that has all jobs of its world, with the production SDK. */
export class JobInstance {
  process: WorkerProcess | undefined;
  /** When true, new runs end at once. */
  isQuick = false;
  private lives = 0;
  private runs = 0;

  constructor(
    private readonly parts: WorkerParts,
    private readonly checks: readonly JobCheck[],
    readonly machine: WorkerMachine,
  ) {}

  /** The name of the newest process, as records show it. */
  get name(): string {
    return `instance(${this.machine.number}.${this.lives})`;
  }

  start(): void {
    this.lives++;
    const { parts, name } = this;
    parts.schedule.note(`${name} starts`);
    const wrapTransport: WorkerParts['wrapTransport'] = (transports, clock) =>
      namedAs(parts.wrapTransport(transports, clock), name);
    const given = { ...parts, wrapTransport, keyPrefix: jobKeyPrefix };
    this.process = new WorkerProcess(given, this.machine, this.lives);
    for (const check of this.checks) this.schedule(check);
  }

  /** Adds a job to the current process. */
  schedule(check: JobCheck): void {
    const { process } = this;
    const { plan } = check;
    process?.client.schedules.job(plan.name, (run) => this.work(process, check, run), {
      parser: CachedParser,
      schedule: { expression: expressionOf(plan.schedule), timeZone: plan.schedule.change.timeZone },
      ttl: plan.ttlMs,
      waitForCompletion: plan.waitsForCompletion,
      ...(plan.catchesUp && { catchUp: '6h' }),
      ...(plan.maxHoldMs !== undefined && { maxHold: plan.maxHoldMs }),
    });
  }

  kill(): void {
    this.parts.schedule.note(`${this.name} dies`);
    for (const check of this.checks) check.dead.add(this.name);
    // For a job, an exit must not differ from a kill.
    if ((this.process?.exit() ?? []).length > 0)
      throw new Violation('M8', `the exit of ${this.name} sends requests, although it has only jobs`);
    this.process = undefined;
  }

  /** Requests a run, as the config center does. The request may or may not be stored. */
  request(job: string, at: number): void {
    const text = jobRows.request.encode({ id: `request-${at}`, at, by: 'ann' });
    this.process?.client.kv.put(jobRows.request.key(`schedules/${job}/`), text).catch((error: unknown) => {
      if (!isConclaveError(error)) this.parts.schedule.fail(error);
    });
  }

  private async work(process: WorkerProcess, check: JobCheck, jobRun: JobRun): Promise<void> {
    const { dueAt } = jobRun;
    const { fate, schedule } = this.parts;
    const { name, slowMs, failureShare, maxHoldMs } = check.plan;
    const draw = fate.draw('run of a job', this.machine.number, ++this.runs);
    schedule.note(`${this.name} runs ${name} for ${dueAt.toISOString()}`);
    const run = check.began(dueAt.getTime(), this.name);
    if (maxHoldMs !== undefined && !this.isQuick && draw.chance(0.7))
      return exceedLimit(process, check, jobRun, draw);
    await process.pause(draw.below(!this.isQuick && draw.chance(0.15) ? slowMs : 50));
    // Runs succeed once the faults have ended, so that every world has a success.
    run.state = draw.chance(failureShare) && !this.isQuick ? 'failed' : 'succeeded';
    if (run.state === 'failed') throw new RangeError('the run fails');
  }
}
