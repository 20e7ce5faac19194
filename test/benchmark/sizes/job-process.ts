import { type ChildProcess, fork } from 'node:child_process';
import { once } from 'node:events';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { type Order } from './job.js';
import { jobs } from './jobs.js';
import { openStage } from './stage.js';
import { measureStrain, type Strain } from './strain.js';

export interface JobFigures {
  readonly elapsedMs: number;
  readonly client: Strain;
}

const program = fileURLToPath(import.meta.url);
const limitMs = 120_000;

/** A new process for one job. Each message lets it take the next step: prepare, work, count. */
export class JobProcess {
  private readonly child: ChildProcess = fork(program, { timeout: limitMs });
  private readonly ended = once(this.child, 'exit');

  constructor(private readonly order: Order) {}

  async prepare(): Promise<void> {
    await this.step();
  }

  async work(): Promise<JobFigures> {
    return (await this.step()) as JobFigures;
  }

  /** @throws Error when the job has handled more or less than its size. */
  async check(): Promise<void> {
    const { job, size } = this.order;
    const count = (await this.step()) as number;
    if (count !== size) throw new Error(`'${job}' has handled ${count} of ${size}`);
    await this.ended;
  }

  async stop(): Promise<void> {
    this.child.kill();
    await this.ended;
  }

  private async step(): Promise<unknown> {
    this.child.send(this.order);
    const failed = once(this.child, 'disconnect').then(() => {
      throw new Error(`the process of '${this.order.job}' has failed, or took more than ${limitMs} ms`);
    });
    const answer: unknown[] = await Promise.race([once(this.child, 'message'), failed]);
    return answer[0];
  }
}

function answer(message: JobFigures | 'prepared'): Promise<unknown> {
  process.send?.(message);
  return once(process, 'message');
}

async function carryOut(): Promise<void> {
  const [order] = (await once(process, 'message')) as [Order];
  const job = jobs.find(({ name }) => name === order.job);
  if (job === undefined) throw new Error(`there is no job '${order.job}'`);
  const work = await job.prepare(await openStage(order));
  await answer('prepared');
  const strain = measureStrain();
  const started = performance.now();
  const count = await work();
  const elapsedMs = performance.now() - started;
  // The block in which the job ends counts whole.
  await nextTurn();
  await answer({ elapsedMs, client: strain() });
  process.send?.(await count(), () => process.exit(0));
}

if (process.argv[1] === program) await carryOut();
