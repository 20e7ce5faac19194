import { etcdserverpb } from '@conclave/protocol';
import { comparedRow, type RatioRow } from '../ratio-row.js';
import { type Effort } from '../requests.js';
import { compare, type Comparison, median } from '../rounds.js';
import { type TargetName } from '../target.js';
import { type Call } from '../secured-user.js';
import { fill } from './keys.js';
import { type MixSetting, MixTarget } from './mix-target.js';
import { type MixRow, mixRows, type RowSelection } from './mix-row.js';
import { type Prepared, singleKeys } from './shapes.js';
import { tallied, type Tally } from './tally.js';

type Targets = Readonly<Record<TargetName, MixTarget>>;

const leaseSeconds = 86_400n;

/** The columns of the table that has the mix in all settings. */
export const mixSettings: Readonly<Record<string, MixSetting>> = {
  'one member': { members: 1, tls: false, asUser: false },
  'as a user': { members: 1, tls: false, asUser: true },
  'over TLS': { members: 1, tls: true, asUser: false },
  'three members': { members: 3, tls: false, asUser: false },
  'all three together': { members: 3, tls: true, asUser: true },
};

/** Common requests, and the two kinds of put at which Conclave's lead is smallest. */
const headline = [
  'get',
  'prefix of 100 keys',
  '90 gets to 10 puts of random keys',
  'put',
  'put, 1 connection',
  'put, value of 10 KB',
];

/** The part of the mix that the benchmarks page publishes. */
export async function headlineRows(effort: Effort): Promise<RatioRow[]> {
  const rows: RatioRow[] = [];
  for (const title of ['one member', 'three members']) {
    for (const row of await compareMix(mixSettings[title], effort, headline))
      rows.push(comparedRow({ ...row, name: `${title}: ${row.name}` }, 'etcd'));
  }
  return rows;
}

/** Compares the requests that people send. */
export async function compareMix(
  setting: MixSetting,
  effort: Effort,
  selection: RowSelection,
): Promise<Comparison[]> {
  const started: MixTarget[] = [];
  try {
    for (const name of ['conclave', 'etcd'] as const) started.push(await MixTarget.start(name, setting));
    const [conclave, etcd] = started;
    const targets = { conclave, etcd };
    const prepared = { conclave: await prepare(conclave.call), etcd: await prepare(etcd.call) };
    for (const target of started) await target.restart();
    if (setting.asUser) for (const target of started) await target.logIn();
    const ofEtcd = mixRows(prepared.etcd, selection);
    const results: Comparison[] = [];
    for (const [at, ours] of mixRows(prepared.conclave, selection).entries()) {
      results.push(
        await compareRow(targets, shortened(effort, setting), { conclave: ours, etcd: ofEtcd[at] }),
      );
    }
    return results;
  } finally {
    for (const target of started) await target.remove();
  }
}

/** Puts what the requests ask for. */
export async function prepare(call: Call): Promise<Prepared> {
  const { LeaseGrantRequest, LeaseGrantResponse } = etcdserverpb;
  await fill(call, singleKeys);
  const grant = LeaseGrantRequest.encode({ ID: 0n, TTL: leaseSeconds }).finish();
  const answer = await call('/etcdserverpb.Lease/LeaseGrant', grant);
  const { ID: lease, header } = LeaseGrantResponse.decode(answer);
  return { lease, revision: header!.revision - 1n };
}

/** The mix has many rows, so a short round has a short warm-up. The handshakes of TLS need a part of it. */
function shortened(effort: Effort, { tls }: MixSetting): Effort {
  return {
    ...effort,
    warmUpSeconds: Math.min(effort.warmUpSeconds, Math.max(effort.seconds / 2, tls ? 1 : 0)),
  };
}

async function compareRow(
  targets: Targets,
  effort: Effort,
  rows: Readonly<Record<TargetName, MixRow>>,
): Promise<Comparison> {
  const { name, floor } = rows.conclave;
  const tallies: Record<TargetName, Tally[]> = { conclave: [], etcd: [] };
  const measure = async (target: MixTarget): Promise<number> => {
    const tally = await tallied(target, () => rows[target.name].run(target, effort));
    if (tally.served === 0) throw new Error(`${name}: ${target.name} served none of the requests`);
    tallies[target.name].push(tally);
    return (tally.rate * tally.served) / (tally.served + tally.refused);
  };
  // V8 compiles what a row needs during its first seconds. etcd is compiled before it starts.
  await rows.conclave.run(targets.conclave, { ...effort, seconds: 1, warmUpSeconds: 1 });
  return compare({ name, unit: 'requests/s', floor }, targets, effort.rounds, measure, () => noteOf(tallies));
}

function noteOf({ conclave, etcd }: Readonly<Record<TargetName, readonly Tally[]>>): string {
  const cost = (tallies: readonly Tally[], of: 'membersCpu' | 'clientCpu'): string =>
    median(tallies.map((tally) => tally[of] / tally.served)).toFixed(0);
  const refused = [conclave, etcd].map((tallies) => tallies.reduce((sum, tally) => sum + tally.refused, 0));
  const cpu = `µs of CPU: ours ${cost(conclave, 'membersCpu')}, etcd ${cost(etcd, 'membersCpu')}, client ${cost(conclave, 'clientCpu')}`;
  return refused.every((count) => count === 0)
    ? cpu
    : `${cpu}; refused: ours ${refused[0]}, etcd ${refused[1]}`;
}
