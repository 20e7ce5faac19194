import { readFileSync } from 'node:fs';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { parseExposition } from '../../e2e/server/exposition.js';
import { MemberProcess } from '../../members/member-process.js';
import { Bystanders, type Fare } from './bystanders.js';
import { type Habit } from './crowd.js';
import { Crowd } from './crowd-process.js';

/**
 * `CONCLAVE_FULL=1` sends large crowds, from many addresses and then from one, as behind a proxy, and prints how others
 * fare. Otherwise small ones come from one address.
 */
const isFull = process.env['CONCLAVE_FULL'] === '1';
const addressCounts = isFull ? [200, 1] : [1];
/** How long others live beside each crowd. */
const seconds = isFull ? 8 : 0.3;
const memoryMax = 64 * 1024 * 1024;
/** What one turn may add before the member looks at the limit. */
const turnBytes = 64 * 1024 * 1024;

interface CrowdCase {
  readonly habit: Habit;
  /** The sizes of the crowd, in CI and in full. */
  readonly sizes: readonly [few: number, many: number];
  /** The metric, and a label of it, that tells what the member does about the crowd. */
  readonly effect?: readonly [name: string, label: string];
}

const ended = ['conclave_clients_ended_for_memory_total', ''] as const;
const crowds: readonly CrowdCase[] = [
  {
    habit: 'connects and says nothing',
    sizes: [1_500, 20_000],
    effect: ['conclave_connections_closed_early_total', 'displaced'],
  },
  { habit: 'connects, greets and stays', sizes: [300, 20_000] },
  { habit: 'tries passwords', sizes: [100, 1_000] },
  {
    habit: 'asks for large ranges and reads nothing',
    sizes: [10, 50],
    effect: ['conclave_server_ranges_waiting_bytes', ''],
  },
  { habit: 'watches and reads nothing', sizes: [10, 50] },
  { habit: 'sends large values and never their last byte', sizes: [2, 10], effect: ended },
  { habit: 'has thousands of requests in flight', sizes: [2, 10] },
];

const table = [
  '| crowd | addresses | put, median (ms) | calm | put, p99 (ms) | calm | newcomer, median (ms) | longest | resident (MB) |',
  '|---|---|---|---|---|---|---|---|---|',
];

describe.each(addressCounts)('a member whose crowds come from %i addresses', (addresses) => {
  let member: MemberProcess;
  let bystanders: Bystanders;

  beforeAll(async () => {
    const cost = isFull ? [] : ['--bcrypt-cost=4'];
    member = await MemberProcess.create('conclave', {
      flags: [`--client-memory-bytes=${memoryMax}`, ...cost],
    });
    await member.start();
    bystanders = new Bystanders(member);
    await bystanders.prepare();
  });

  afterAll(async () => {
    await bystanders.leave();
    await member.remove();
  });

  it.each(crowds)(
    'serves everybody else while a crowd $habit',
    async ({ habit, sizes, effect }) => {
      // The last crowd is gone when nobody is left who has not spoken.
      while (isFull && (await metric('conclave_connections_undecided')) > 0);
      const calm = isFull ? await bystanders.live(4) : undefined;
      const { clientPort: port } = member;
      const { token } = bystanders;
      const crowd = new Crowd({ habit, port, size: sizes[isFull ? 1 : 0], addresses, seconds: 90, token });
      try {
        await crowd.hasCome;
        const fare = await bystanders.live(seconds);
        while (effect !== undefined && (await metric(...effect)) === 0) await bystanders.live(0.1);
        expect(fare.newcomers.length).toBeGreaterThan(0);
        expect(await metric('conclave_client_memory_bytes')).toBeLessThanOrEqual(memoryMax + turnBytes);
        if (calm !== undefined) report(habit, calm, fare);
      } finally {
        await crowd.stop();
      }
    },
    120_000,
  );

  async function metric(name: string, label = ''): Promise<number> {
    const families = parseExposition(await scrape());
    const samples = families.get(name)?.samples.filter(({ labels }) => labels.includes(label)) ?? [];
    expect(samples, name).toHaveLength(1);
    return samples[0]!.value;
  }

  /** A scrape that fails is made again, as a monitoring system does. */
  async function scrape(): Promise<string> {
    try {
      return await (await fetch(`${member.ownUrl}/metrics`)).text();
    } catch {
      return scrape();
    }
  }

  function report(habit: Habit, calm: Fare, fare: Fare): void {
    const status = readFileSync(`/proc/${member.pid}/status`, 'utf8');
    const resident = Number(/VmRSS:\s+(\d+)/.exec(status)?.[1]) / 1_024;
    const newcomers = [...fare.newcomers].sort((a, b) => a - b);
    const middle = newcomers[newcomers.length >>> 1] ?? Number.NaN;
    const figures = [
      fare.median,
      calm.median,
      fare.p99,
      calm.p99,
      middle,
      newcomers.at(-1) ?? Number.NaN,
      resident,
    ];
    table.push(`| ${[habit, addresses, ...figures.map((figure) => figure.toFixed(1))].join(' | ')} |`);
  }
});

afterAll(() => {
  if (isFull) process.stdout.write(`${table.join('\n')}\n`);
});
