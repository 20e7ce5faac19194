import { secure } from '../secured-user.js';
import { Bystander, type PutLatency } from './bystander.js';
import { type JobFigures, JobProcess } from './job-process.js';
import { type Job, type Order } from './job.js';
import { jobs } from './jobs.js';
import { ProbedMember } from './probed-member.js';
import { openStage } from './stage.js';
import { type Strain } from './strain.js';
import { Wire } from './wire.js';

export interface SizeOptions {
  /** Only jobs whose name contains this text run. */
  readonly shape: string;
  /** Jobs run as a user with 20 permissions. */
  readonly user: boolean;
  /** Jobs run at their usual size only. */
  readonly quick: boolean;
}

export interface SizeRow extends JobFigures {
  readonly job: string;
  readonly size: number;
  readonly member: Strain;
  readonly puts: PutLatency;
}

/** Measures each job at its usual size and at ten times that. Each job gets a new member. */
export async function measureSizes(options: SizeOptions): Promise<SizeRow[]> {
  const chosen = jobs.filter(({ name }) => name.includes(options.shape));
  if (chosen.length === 0)
    throw new Error(`no job has '${options.shape}' in its name:\n${jobs.map(({ name }) => name).join('\n')}`);
  const rows: SizeRow[] = [];
  const member = await ProbedMember.create();
  try {
    for (const [at, job] of chosen.entries()) {
      process.stderr.write(`  ${at + 1}/${chosen.length} ${job.name}\n`);
      rows.push(...(await measureJob(member, job, options)));
    }
  } finally {
    await member.process.remove();
  }
  return rows;
}

async function measureJob(member: ProbedMember, job: Job, options: SizeOptions): Promise<SizeRow[]> {
  const { address } = member.process;
  const { name, usualSize, folder = 'sizes' } = job;
  const sizes = options.quick ? [usualSize] : [usualSize, 10 * usualSize];
  const orders = sizes.map((size) => ({ job: name, size, address, prefix: `${folder}/${size}/` }));
  await start(member, job, orders);
  const token = options.user ? await userToken(address, folder) : undefined;
  const rows: SizeRow[] = [];
  for (const order of orders) rows.push(await measureOrder(member, { ...order, token }));
  return rows;
}

function start(member: ProbedMember, { fill }: Job, orders: readonly Order[]): Promise<void> {
  if (fill === undefined) return member.startEmpty();
  return member.startFilled(fill, async () => {
    for (const order of orders) {
      const stage = await openStage(order);
      await fill(stage).finally(() => stage.client.close());
    }
  });
}

function userToken(address: string, folder: string): Promise<string> {
  const wire = new Wire({ address });
  return secure((path, request) => wire.call(path, request), folder).finally(() => wire.close());
}

async function measureOrder(member: ProbedMember, order: Order): Promise<SizeRow> {
  const jobProcess = new JobProcess(order);
  const wire = new Wire(order);
  try {
    const bystander = new Bystander(wire, `${order.prefix}bystander`);
    await Promise.all([jobProcess.prepare(), bystander.warmUp()]);
    const memberStrain = await member.measureStrain();
    const work = jobProcess.work();
    const [figures, puts] = await Promise.all([work, bystander.latencyDuring(work)]);
    const row = { job: order.job, size: order.size, ...figures, member: await memberStrain(), puts };
    await jobProcess.check();
    return row;
  } finally {
    await jobProcess.stop();
    await wire.close();
  }
}
