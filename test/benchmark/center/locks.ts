import { setTimeout as sleep } from 'node:timers/promises';
import { CenterClient } from '@conclave/center-api';
import * as currentSdk from '@conclave/client';
import { MemberProcess } from '../../members/member-process.js';
import { releasedProgram, releasedSdk } from '../../members/released-program.js';
import { type Limit } from '../cluster/limit.js';
import { limitTable, table } from '../report.js';
import { type Effort } from '../requests.js';
import { median } from '../rounds.js';

const baseline = '6c23ad2';
const env = 'prod';
const workers = 16;
/** The interval at which the Locks page polls. */
const pollMs = 2_000;
const config = { app: 'shop', env, cache: false } as const;

interface Variant {
  readonly name: string;
  readonly client: currentSdk.ConclaveClient;
  readonly floor?: number;
  /** Sends the requests of an open Locks page with open details. */
  readonly page?: () => Promise<unknown>;
}

/** Compares lock throughput with the earlier release, and measures the list of many held locks. */
export async function measureLocks(effort: Effort, isQuick: boolean): Promise<string> {
  const [before, now] = await Promise.all([
    MemberProcess.create('conclave'),
    MemberProcess.create('conclave'),
  ]);
  before.program = releasedProgram(baseline);
  const earlierSdk = (await import(releasedSdk(baseline))) as typeof currentSdk;
  const clients: currentSdk.ConclaveClient[] = [];
  try {
    await Promise.all([before.start(), now.start()]);
    // The first request starts a member's center.
    await Promise.all([before, now].map(({ url }) => fetch(`${url}/api/v1/envs`)));
    const earlier = earlierSdk.createClient({ endpoints: [before.address] });
    const client = currentSdk.createClient({ endpoints: [now.address], scope: 'app', config });
    clients.push(earlier, client);
    const { coordination } = new CenterClient({ url: now.url });
    const page = (): Promise<unknown> =>
      Promise.all([
        coordination.locks({ env }),
        coordination.lock('/conclave/scopes/prod/shop/locks/busy-0'),
      ]);
    const rates = await throughputTable(effort, [
      { name: baseline, client: earlier },
      { name: 'this build, app scope', client, floor: 0.95 },
      { name: 'this build, app scope, page open', client, floor: 0.9, page },
    ]);
    const listing = await listTime(client, () => coordination.locks({ env }), isQuick ? 500 : 10_000);
    return `${rates}\n\n${limitTable([listing], 'the Locks page')}`;
  } finally {
    await Promise.all(clients.map((client) => client.close()));
    await Promise.all([before.remove(), now.remove()]);
  }
}

/**
 * Each round rotates the order, and a ratio compares figures of the same round. Rounds last one second, because the
 * speed of a shared machine can double between longer ones. So the page polls in every round, twice its real rate.
 */
async function throughputTable({ rounds, seconds }: Effort, variants: readonly Variant[]): Promise<string> {
  const rates = variants.map((): number[] => []);
  for (const variant of variants) await cyclesPerSecond(variant, Math.min(2, seconds));
  for (let round = 0; round < rounds * seconds; round++) {
    for (let turn = 0; turn < variants.length; turn++) {
      const at = (round + turn) % variants.length;
      rates[at].push(await cyclesPerSecond(variants[at], 1));
      process.stderr.write(
        `  round ${round + 1}/${rounds * seconds}, ${variants[at].name}: ${rates[at][round].toFixed(0)}/s\n`,
      );
    }
  }
  const rows = variants.map(({ name, floor }, at) => {
    const ratios = rates[at].map((rate, round) => rate / rates[0][round]).sort((a, b) => a - b);
    const ratio = median(ratios);
    const quartiles = [0.25, 0.75]
      .map((part) => ratios[Math.floor(part * ratios.length)].toFixed(2))
      .join(' to ');
    const verdict = floor === undefined ? '' : `${floor} ${ratio >= floor ? 'met' : 'MISSED'}`;
    return [name, median(rates[at]).toFixed(0), ratio.toFixed(2), quartiles, verdict];
  });
  return table([`lock and release, ${workers} workers`, 'cycles/s', 'ratio', 'quartiles', 'at least'], rows);
}

async function cyclesPerSecond({ client, page }: Variant, seconds: number): Promise<number> {
  const start = performance.now();
  const end = start + seconds * 1_000;
  let cycles = 0;
  const work = async (worker: number): Promise<void> => {
    const lock = client.locks.mutex(`busy-${worker}`);
    for (; performance.now() < end; cycles++) await (await lock.acquire()).release();
  };
  const poll = async (): Promise<void> => {
    while (page !== undefined && performance.now() < end) {
      await page();
      await sleep(Math.max(0, Math.min(pollMs, end - performance.now())));
    }
  };
  const polling = poll();
  await Promise.all(Array.from({ length: workers }, (_, worker) => work(worker)));
  const rate = (cycles * 1_000) / (performance.now() - start);
  await polling;
  return rate;
}

async function listTime(
  client: currentSdk.ConclaveClient,
  list: () => Promise<{ readonly total: number }>,
  count: number,
): Promise<Limit> {
  for (let held = 0; held < count; held += 100) {
    await Promise.all(
      Array.from({ length: 100 }, (_, at) => client.locks.mutex(`invoice/${held + at}`).acquire()),
    );
  }
  const times: number[] = [];
  for (let run = 0; run < 11; run++) {
    const start = performance.now();
    const { total } = await list();
    times.push(performance.now() - start);
    if (total !== count) throw new Error(`the list has ${total} locks, but ${count} are held`);
  }
  const note = `median of ${times.length}; first ${times[0].toFixed(0)}, slowest ${Math.max(...times).toFixed(0)}`;
  return { name: `first page of ${count} held locks`, unit: 'ms', value: median(times), atMost: 200, note };
}
