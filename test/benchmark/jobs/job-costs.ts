import { setTimeout as delay } from 'node:timers/promises';
import { type Limit } from '../cluster/limit.js';
import { thousands } from '../report.js';
import { Target } from '../target.js';
import { JobFleet, minuteMs } from './job-fleet.js';

/** The totals of one member and its instances at one moment. */
interface Sample {
  readonly runs: number;
  readonly writes: number;
  readonly databaseBytes: number;
  readonly live: number;
  readonly record: number;
}

/** Claims expire after a minute, so writes and keys are steady only from then on. */
const warmUpMs = minuteMs + 5_000;

/** What the records of jobs cost the store, next to claims alone. Each mechanism has its own member. */
export async function measureJobCosts(jobs: number, minutes: number): Promise<Limit[]> {
  if (!Number.isInteger(jobs) || jobs < 1) throw new Error('--jobs: pass a positive integer');
  const targets = [await Target.create('conclave'), await Target.create('conclave')];
  try {
    for (const target of targets) await target.start();
    await using recording = new JobFleet(targets[0].url, jobs);
    await using claiming = new JobFleet(targets[1].url, jobs);
    await recording.record();
    claiming.claim();
    // Late in a second, most of its runs have ended.
    const first = Math.ceil((Date.now() + warmUpMs) / 1_000) * 1_000 + 800;
    const [recorded, claimed] = await Promise.all(
      [recording, claiming].map((fleet, at) => samplesOf(targets[at], fleet, first, minutes)),
    );
    const problems = [...recording.problems, ...claiming.problems];
    return [
      ...writeLimits(recorded, claimed),
      ...sizeLimits(recorded, claimed),
      {
        name: 'warnings and failed claims',
        unit: 'count',
        value: problems.length,
        atMost: 0,
        note: problems[0] ?? '',
      },
    ];
  } finally {
    for (const target of targets) await target.remove();
  }
}

export async function metricOf(target: Target, name: string): Promise<number> {
  const value = await target.metric(name);
  if (value === undefined) throw new Error(`the member has no metric ${name}`);
  return value;
}

async function samplesOf(target: Target, fleet: JobFleet, first: number, minutes: number): Promise<Sample[]> {
  const metric = (name: string): Promise<number> => metricOf(target, name);
  const samples: Sample[] = [];
  for (let minute = 0; minute <= minutes; minute++) {
    await delay(first + minute * minuteMs - Date.now());
    const writes = await metric('etcd_server_proposals_committed_total');
    const runs = fleet.runs.length;
    const databaseBytes =
      (await metric('etcd_mvcc_db_total_size_in_use_in_bytes')) +
      (await metric('conclave_backend_generation_bytes'));
    samples.push({ runs, writes, databaseBytes, ...(await fleet.sizes()) });
  }
  return samples;
}

function growth(samples: readonly Sample[], field: keyof Sample): number {
  return samples[samples.length - 1][field] - samples[0][field];
}

function writeLimits(recorded: readonly Sample[], claimed: readonly Sample[]): Limit[] {
  const limitOf = (name: string, samples: readonly Sample[], atMost?: number): Limit => {
    const [writes, runs] = [growth(samples, 'writes'), growth(samples, 'runs')];
    const note = `${thousands(writes)} writes for ${thousands(runs)} runs`;
    return { name: `Raft writes with ${name}`, unit: 'per run', value: writes / runs, atMost, note };
  };
  const before = limitOf('schedules.claim', claimed);
  // The ends of the period cut through a few runs, so the limit has the precision of the table.
  const after = limitOf('schedules.job', recorded, Number((before.value + 1).toFixed(1)));
  return [before, { ...after, value: Number(after.value.toFixed(1)) }];
}

function sizeLimits(recorded: readonly Sample[], claimed: readonly Sample[]): Limit[] {
  const minutes = recorded.length - 1;
  const history = (name: string, samples: readonly Sample[]): Limit => ({
    name: `history with ${name}`,
    unit: 'MB per hour',
    value: ((growth(samples, 'databaseBytes') / minutes) * 60) / 1e6,
    atMost: undefined,
    note: `from the database's growth in ${minutes} min`,
  });
  return [
    {
      name: 'growth of the live size',
      unit: '%',
      value: (100 * growth(recorded, 'live')) / recorded[0].live,
      atMost: 1,
      note: `bytes by minute: ${recorded.map(({ live }) => thousands(live)).join('; ')}`,
    },
    {
      name: 'a full record',
      unit: 'bytes',
      value: recorded[minutes].record,
      atMost: undefined,
      note: 'with its key',
    },
    history('schedules.claim', claimed),
    history('schedules.job', recorded),
  ];
}
