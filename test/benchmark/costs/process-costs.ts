import { execFile } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { promisify } from 'node:util';
import { MemberCluster } from '../../members/member-cluster.js';
import { conclaveProgram, MemberProcess } from '../../members/member-process.js';
import { childrenCpuMs } from '../cpu-time.js';
import { type RatioRow } from '../ratio-row.js';
import { alternate } from '../rounds.js';

const startUpMs = 30_000;
/** Until then, V8's threads compile the code of a tick and collect the garbage of the start. */
const warmUpMs = 150_000;
const idleRoundMs = 4_000;
const runsPerRound = 5;

/**
 * Measures the CPU time of an idle member and of `conclave config get`. Linux only.
 *
 * - Idle: one member and a cluster of three run next to the same of etcd. Each has served one HTTP request, as after a
 *   health probe, and has no clients and no config center process. Each round adds up the run time of all threads
 *   (`/proc/PID/task/TID/schedstat`) over the same 4 s. Only the single member has a target, after its warm-up.
 * - Command: each round runs `conclave config get` five times against a local member over HTTP, and `node -e 0` five
 *   times, in alternating order. The figure is user and system time per process. `NODE_EXTRA_CA_CERTS` is unset, because
 *   Node.js 20 parses those certificates at every start, which would add the same time to both sides and lower the ratio.
 */
export async function measureProcessCosts(rounds: number): Promise<RatioRow[]> {
  const pairs = [await createPair(1), await createPair(3)];
  const clusters = pairs.flatMap(({ conclave, etcd }) => [conclave, etcd]);
  try {
    for (const cluster of clusters) await cluster.start();
    for (const url of clusters.flatMap(({ urls }) => urls)) await (await fetch(`${url}/health`)).text();
    const warmAt = performance.now() + warmUpMs;
    const [command] = await Promise.all([measureGet(rounds), delay(startUpMs)]);
    const early = await measureIdle(pairs[0], rounds);
    process.stderr.write(`  waiting until the members have been idle for ${warmUpMs / 1_000} s\n`);
    await delay(Math.max(0, warmAt - performance.now()));
    const [single, three] = await Promise.all(pairs.map((pair) => measureIdle(pair, rounds)));
    return [
      { ...single, name: 'CPU time of an idle member, over etcd', atMost: 1.5 },
      { ...early, name: `The same, from ${startUpMs / 1_000} s after the start` },
      { ...three, name: 'CPU time of three idle members, over etcd' },
      command,
    ];
  } finally {
    await Promise.all(clusters.map((cluster) => cluster.remove()));
  }
}

interface Pair {
  readonly conclave: MemberCluster;
  readonly etcd: MemberCluster;
}

async function createPair(size: number): Promise<Pair> {
  return {
    conclave: await MemberCluster.create('conclave', size),
    etcd: await MemberCluster.create('etcd', size),
  };
}

async function measureIdle({ conclave, etcd }: Pair, rounds: number): Promise<Omit<RatioRow, 'name'>> {
  const [ours, theirs] = await Promise.all([idleFigures(conclave, rounds), idleFigures(etcd, rounds)]);
  return {
    unit: ' ms/s',
    dividend: { name: 'Conclave', figures: ours },
    divisor: { name: 'etcd', figures: theirs },
  };
}

async function idleFigures(cluster: MemberCluster, rounds: number): Promise<number[]> {
  const figures: number[] = [];
  for (let round = 0; round < rounds; round++) {
    const [before, began] = [threadTimes(cluster), performance.now()];
    await delay(idleRoundMs);
    const spent = [...threadTimes(cluster)].reduce((sum, [id, ms]) => sum + ms - (before.get(id) ?? 0), 0);
    figures.push((1_000 * spent) / (performance.now() - began));
  }
  return figures;
}

/** Milliseconds by thread. The clock ticks of `/proc/PID/stat` are too coarse for an idle process. */
function threadTimes({ members }: MemberCluster): Map<string, number> {
  const threads = members.flatMap(({ pid }) =>
    readdirSync(`/proc/${pid}/task`).map((id) => `/proc/${pid}/task/${id}/schedstat`),
  );
  return new Map(threads.map((file) => [file, Number.parseInt(readFileSync(file, 'utf8'), 10) / 1e6]));
}

async function measureGet(rounds: number): Promise<RatioRow> {
  const member = await MemberProcess.create('conclave');
  // The user's contexts and variables must not select another cluster.
  const env = { PATH: process.env['PATH'], HOME: join(member.directory, 'home') };
  const run = (words: readonly string[]): Promise<unknown> =>
    promisify(execFile)(process.execPath, words, { env });
  const config = (...words: string[]): string[] => [
    conclaveProgram,
    'config',
    ...words,
    '--center',
    member.url,
  ];
  try {
    await member.startWithCenter();
    await run(config('set', 'shop/main', 'retry.max=5', '--create'));
    await run(config('release', 'shop/main'));
    const commands = { get: config('get', 'shop/main'), empty: ['-e', '0'] };
    const name = 'CPU time of `conclave config get`, over an empty Node.js process';
    const { get, empty } = await alternate(name, ['get', 'empty'], rounds, async (side) => {
      const before = childrenCpuMs();
      for (let count = 0; count < runsPerRound; count++) await run(commands[side]);
      return (childrenCpuMs() - before) / runsPerRound;
    });
    const [dividend, divisor] = [
      { name: 'config get', figures: get },
      { name: 'node -e 0', figures: empty },
    ];
    return { name, unit: ' ms', dividend, divisor, atMost: 4 };
  } finally {
    await member.remove();
  }
}
