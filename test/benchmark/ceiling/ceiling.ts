import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { etcdserverpb as pb } from '@conclave/protocol';
import { h2load, type Load } from '../h2load.js';
import { table, thousands } from '../report.js';
import { type Effort, putLoad, rangeLoad } from '../requests.js';
import { median } from '../rounds.js';
import { type Target, type TargetName } from '../target.js';
import { BareDisk } from './bare-disk.js';
import { StorelessCluster } from './storeless-cluster.js';

type Targets = Readonly<Record<TargetName, Target>>;
type Requests = Omit<Load, 'url'>;
/** Runs one round, and returns its requests per second. */
type Round = () => Promise<number>;

const largeValue = Buffer.alloc(100_000, 0x62);

/** Compares both servers with programs that do only what no store can leave out. They show which aims a machine allows. */
export async function ceilingTable(targets: Targets, effort: Effort): Promise<string> {
  const storeless = await StorelessCluster.start(1);
  const folder = mkdtempSync(join(tmpdir(), 'bench-ceiling-'));
  try {
    const rows = await measure(targets, storeless.url, new BareDisk(folder), effort);
    return table(['requests/s', 'ceiling', 'conclave', 'etcd', 'ceiling to etcd', 'conclave to etcd'], rows);
  } finally {
    await storeless.remove();
    rmSync(folder, { recursive: true, force: true });
  }
}

async function measure(
  targets: Targets,
  storeless: string,
  disk: BareDisk,
  effort: Effort,
): Promise<string[][]> {
  const urls = [targets.conclave.url, targets.etcd.url];
  const short = { ...effort, warmUpSeconds: 0.5 };
  const row = (name: string, load: Requests, ceiling = sending(load, storeless)): Promise<string[]> =>
    alternate(name, [ceiling, ...urls.map((url) => sending(load, url))], effort.rounds);
  const put = putLoad(1, 1, short);
  // The gets find this key.
  for (const url of urls) await h2load({ ...put, url, requests: 1 });
  const message = pb.PutRequest.encode({ ...pb.PutRequest.decode(put.message), value: largeValue }).finish();
  const large = { ...put, connections: 100, message, seconds: 1 };
  return [
    await row('get, 100 connections', rangeLoad(100, 1, short)),
    await row('put, value of 100 KB', large, async () => (await disk.write(1)) / largeValue.length),
  ];
}

function sending(load: Requests, url: string): Round {
  return async () => (await h2load({ ...load, url })).requestsPerSecond;
}

/** A first round of each program warms it up. */
async function alternate(name: string, programs: readonly Round[], rounds: number): Promise<string[]> {
  const rates = programs.map((): number[] => []);
  for (let round = 0; round <= rounds; round++) {
    for (const [at, run] of programs.entries()) rates[at].push(await run());
    process.stderr.write(
      `  ${name}, round ${round}/${rounds}: ${rates.map((all) => all[round].toFixed(0)).join(', ')}\n`,
    );
  }
  const [ceiling, ours, etcd] = rates.map((all) => median(all.slice(1)));
  return [
    name,
    ...[ceiling, ours, etcd].map(thousands),
    (ceiling / etcd).toFixed(2),
    (ours / etcd).toFixed(2),
  ];
}
