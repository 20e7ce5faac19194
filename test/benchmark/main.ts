import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { etcdProgram, hasProgram, repositoryRoot } from '../members/member-process.js';
import { resolveSourcesToBuild } from '../simulator/source-resolution.js';
import { measureBackup } from './backup.js';
import { measureLargeFleet } from './capacity/large-fleet.js';
import { measureLockNames } from './capacity/lock-names.js';
import { measureSoak } from './capacity/soak.js';
import { measureSustained } from './capacity/sustained.js';
import { measureTokenRestart } from './capacity/token-restart.js';
import { type ClusterEffort, type ClusterFigures, measureCluster } from './cluster/cluster.js';
import { printCosts } from './costs/costs.js';
import { etcdVersion } from './etcd-version.js';
import { featureTables } from './features/feature-tables.js';
import { type FeatureFigures, measureFeatures } from './features/features.js';
import { latencyShapes, measureLatency } from './latency/latency.js';
import { measureMillionKeys } from './million-keys.js';
import { compareMix, headlineRows, mixSettings } from './mix/mix.js';
import { compareBuilds } from './other-build.js';
import { measurePreload } from './preload.js';
import { profileMix } from './profile.js';
import { type RatioRow, ratioRowTable } from './ratio-row.js';
import {
  comparisonTable,
  describeMachine,
  engineCostTable,
  limitTable,
  millionKeyTable,
  profileTable,
  ratioTable,
  sdkTable,
} from './report.js';
import { compareRequests } from './requests.js';
import { type Comparison } from './rounds.js';
import { measureCrowd, measureSdk, type SdkFigures } from './sdk/sdk.js';
import { measureRestore } from './restore.js';
import { measureStart } from './start.js';
import { measureTakeover } from './takeover/takeover.js';
import { withTargets } from './target.js';
import { measureCounting } from './sdk/request-counting.js';
import { measureUsers } from './users.js';
import { compareWatch } from './watch.js';

const usage = `npm run bench -- [options]
  --only=requests,mix,watch,keys,cluster,sdk,takeover,costs,profile   parts to run, default all; of the cluster part alone
                               cluster-requests, failover, freeze, transfer, catch-up; not by default:
                               crowd, many watches and leases of one client behind nginx;
                               users, requests of a user with 20 permissions; engine, the CPU time of the mix
                               in the engine alone, and where it goes; start, the time until a member answers;
                               backup, put latency during a scheduled backup;
                               restore, the time from a snapshot to the first read;
                               preload, its CPU time against an import of the SDK
  --only=costs                 lock hand-offs over the latest release, and costs that must not grow with the fleet;
                               --shape takes hand-off, center, clients or processes
  --only=features              each feature through the API, the SDK, the console and the CLI, at the usual size and at ten
                               times that, and the targets for large documents; --shape takes a list of parts of
                               row names, such as Target, CLI or promote; --against adds another build
  --only=takeover              the time until a successor leads after a crash, next to a PostgreSQL advisory lock
  --only=counting              CPU time per request of a Nest application, with and without Conclave
  --only=lock-names            a member's heap after 165,000 lock names
  --only=soak                  the memory that a member, its center and the SDK keep after 20,000 closed clients
  --only=sustained             100 callers cycle locks with one app token until they have written twice the quota
  --only=token-restart         the locks that 1,000 clients with their own app tokens lose in a cluster restart
  --only=fleet                 the idle CPU time of 2,000 instances, and the bytes that a rollout sends to each
  --only=latency               locks, puts and releases on three members; --shape takes a list of
                               ${latencyShapes.join(', ')}; not by default: failover
  --only=headline              six rows of the mix, on one member and on three
  --etcd=PATH                  the etcd executable of all parts, default etcd on the PATH
  --against=FOLDER             instead of all parts: requests, watch, SDK and keys against another built checkout;
                               with --shape=scan, puts and ranges while this build scans its data
  --seed=N                     generates the documents of features, default 1
  --node=PATH                  the Node.js executable of the applications in features, default this one
  --backup-volume=FOLDER       where --only=backup writes its backups; by default on the data disk
  --shape=TEXT                 only rows whose name contains this
  --members=3                  three members get the mix, by default one
  --all-settings               the mix on one member, as a user, over TLS, on three members and with all three
  --tls                        mix, latency, failover, freeze, fleet, lock-names and token-restart go over TLS
  --user                       those, and profile and start run as a user with 20 permissions
  --rounds=N                   alternating rounds per figure, default 5; for latency, freeze, takeover and fleet 7; for costs 15;
                               for features 3; for token-restart 1
  --seconds=N                  length of a round, default 5; for latency, costs and --against 1, for headline 0.5
  --keys=N                     keys of the parts keys and start, default 1000000
  --kills=N                    kills of a leader, default 50
  --tokens=N                   lock holders of token-restart, default 1000
  --busy-loops=N               processes that compete for the CPU during token-restart, default 0
  --build=FOLDER               the built checkout that token-restart measures, default this one
  --quota-mib=N                quota of sustained, default 2048; 80% of it must hold two minutes of the load
  --quick                      one short round of everything, to see that it works`;

const { values } = parseArgs({
  options: {
    only: { type: 'string', default: 'requests,mix,watch,keys,cluster,sdk,takeover,costs,profile' },
    etcd: { type: 'string', default: 'etcd' },
    against: { type: 'string' },
    'backup-volume': { type: 'string' },
    seed: { type: 'string', default: '1' },
    node: { type: 'string' },
    shape: { type: 'string', default: '' },
    members: { type: 'string', default: '1' },
    'all-settings': { type: 'boolean', default: false },
    tls: { type: 'boolean', default: false },
    user: { type: 'boolean', default: false },
    rounds: { type: 'string' },
    seconds: { type: 'string' },
    keys: { type: 'string', default: '1000000' },
    tokens: { type: 'string', default: '1000' },
    'busy-loops': { type: 'string', default: '0' },
    build: { type: 'string', default: repositoryRoot },
    'quota-mib': { type: 'string' },
    kills: { type: 'string', default: '50' },
    quick: { type: 'boolean', default: false },
    help: { type: 'boolean', default: false },
  },
});

function effortOf(defaults = { rounds: 5, seconds: 5 }): ClusterEffort {
  const quick = {
    rounds: 1,
    seconds: 1,
    warmUpSeconds: 1,
    kills: 1,
    freezes: 1,
    transfers: 1,
    entriesBehind: 12_000,
  };
  if (values.quick) return quick;
  const { rounds = defaults.rounds, seconds = defaults.seconds, kills } = values;
  return {
    rounds: Number(rounds),
    seconds: Number(seconds),
    warmUpSeconds: 2,
    kills: Number(kills),
    freezes: Number(values.rounds ?? 7),
    transfers: 10,
    entriesBehind: 100_000,
  };
}

const keys = values.quick ? 20_000 : Number(values.keys);
const setting = { members: values.members === '3' ? 3 : 1, tls: values.tls, asUser: values.user } as const;

async function mixFigures(effort: ClusterEffort): Promise<Comparison[]> {
  if (!values['all-settings']) return compareMix(setting, effort, values.shape);
  const columns = new Map<string, Comparison[]>();
  for (const [title, each] of Object.entries(mixSettings)) {
    process.stderr.write(`${title}\n`);
    columns.set(title, await compareMix(each, effort, values.shape));
  }
  process.stdout.write(`${ratioTable(columns)}\n\n`);
  return [...columns].flatMap(([title, rows]) =>
    rows.map((row) => ({ ...row, name: `${title}: ${row.name}` })),
  );
}

async function latencyFigures(): Promise<RatioRow[]> {
  const known = [...latencyShapes, 'failover'];
  const shapes = values.shape === '' ? latencyShapes : values.shape.split(',');
  const unknown = shapes.filter((shape) => !known.includes(shape));
  if (unknown.length > 0)
    throw new Error(`--shape: no row "${unknown[0]}"; the rows are ${known.join(', ')}`);
  const effort = effortOf({ rounds: 7, seconds: 1 });
  const rows = await measureLatency(shapes, setting, { ...effort, instances: values.quick ? 20 : 1_000 });
  if (shapes.includes('failover')) await clusterFigures(['failover'], effort);
  return rows;
}

async function clusterFigures(parts: readonly string[], effort: ClusterEffort): Promise<ClusterFigures> {
  const figures = await measureCluster(
    effort,
    (part) => parts.includes('cluster') || parts.includes(part),
    setting,
  );
  if (figures.comparisons.length > 0) process.stdout.write(`${comparisonTable(figures.comparisons)}\n\n`);
  if (figures.limits.length > 0) process.stdout.write(`${limitTable(figures.limits)}\n\n`);
  return figures;
}

async function sdkFigures(effort: ClusterEffort): Promise<SdkFigures> {
  const figures = await withTargets((targets) => measureSdk(targets, effort));
  process.stdout.write(
    `${sdkTable(figures.rows)}\n\n${limitTable(figures.limits, 'one client process')}\n\n`,
  );
  return figures;
}

async function featureFigures(): Promise<FeatureFigures> {
  const figures = await measureFeatures({
    seed: Number(values.seed),
    rounds: effortOf({ rounds: 3, seconds: 0 }).rounds,
    names: values.shape.split(','),
    scale: values.quick ? 0.1 : 1,
    against: values.against,
    node: values.node,
  });
  process.stdout.write(`${featureTables(figures)}\n\n`);
  if ([...figures.growth, ...figures.targets].some(({ failure }) => failure !== undefined))
    process.exitCode = 1;
  return figures;
}

async function crowdFigures(): Promise<void> {
  if (!hasProgram('nginx')) throw new Error('install nginx first (Debian: nginx-light)');
  const limits = await withTargets((targets) => measureCrowd(targets.conclave));
  process.stdout.write(`${limitTable(limits, 'one client process')}\n\n`);
}

async function userFigures(effort: ClusterEffort): Promise<void> {
  process.stdout.write(`${limitTable(await measureUsers(effort), 'a user with 20 permissions')}\n\n`);
}

async function startFigures(): Promise<void> {
  const limits = await measureStart({ keys, isQuick: values.quick, asUser: values.user });
  process.stdout.write(`${limitTable(limits, 'from spawn to the first linearizable read')}\n\n`);
}

async function engineFigures(): Promise<void> {
  resolveSourcesToBuild();
  const { measureEngineCost } = await import('./mix/engine-cost.js');
  process.stdout.write(`${engineCostTable(await measureEngineCost(values.shape))}\n\n`);
}

async function capacityFigures(parts: readonly string[]): Promise<void> {
  if (parts.includes('lock-names')) {
    const limits = await measureLockNames(values.quick ? 5_000 : 165_000, setting);
    process.stdout.write(`${limitTable(limits, 'one member')}\n\n`);
  }
  if (parts.includes('fleet')) {
    const { rounds } = effortOf({ rounds: 7, seconds: 0 });
    process.stdout.write(`${await measureLargeFleet(values.quick ? 50 : 2_000, rounds, setting)}\n\n`);
  }
  if (parts.includes('sustained')) {
    const quotaBytes = values['quota-mib'] === undefined ? undefined : Number(values['quota-mib']) * 2 ** 20;
    process.stdout.write(
      `${limitTable(await measureSustained({ quotaBytes, isQuick: values.quick }), 'sustained locks')}\n\n`,
    );
  }
  if (parts.includes('counting'))
    process.stdout.write(`${await measureCounting(effortOf({ rounds: 21, seconds: 3 }))}\n\n`);
  if (parts.includes('soak'))
    process.stdout.write(`${limitTable(await measureSoak(values.quick ? 100 : 5_000), 'with churn')}\n\n`);
  if (parts.includes('token-restart')) {
    const { rounds } = effortOf({ rounds: 1, seconds: 0 });
    const tokens = values.quick ? 20 : Number(values.tokens);
    const busyLoops = Number(values['busy-loops']);
    const limits = await measureTokenRestart({ ...values, tokens, rounds, busyLoops });
    process.stdout.write(`${limitTable(limits)}\n\n`);
  }
}

async function main(): Promise<void> {
  if (!hasProgram('h2load')) throw new Error('install h2load first (Debian: nghttp2-client)');
  etcdProgram.path = values.etcd;
  const effort = effortOf();
  const parts = values.only.split(',');
  const machine = { ...describeMachine(), etcd: etcdVersion(values.etcd) };
  process.stdout.write(`${JSON.stringify(machine)}\n\n`);
  const latency = parts.includes('latency') ? await latencyFigures() : [];
  const headline = parts.includes('headline')
    ? await headlineRows(effortOf({ rounds: 5, seconds: 0.5 }))
    : [];
  if (headline.length > 0) process.stdout.write(`${ratioRowTable(headline)}\n\n`);
  const comparisons: Comparison[] = [];
  if (parts.includes('requests')) {
    comparisons.push(...(await withTargets((targets) => compareRequests(targets, effort, values.shape))));
  }
  if (parts.includes('mix')) comparisons.push(...(await mixFigures(effort)));
  if (parts.includes('watch'))
    comparisons.push(await withTargets((targets) => compareWatch(targets, effort)));
  if (comparisons.length > 0) process.stdout.write(`${comparisonTable(comparisons)}\n\n`);
  const millionKeys = parts.includes('keys') ? await measureMillionKeys(keys, effort.rounds) : undefined;
  if (millionKeys !== undefined) process.stdout.write(`${millionKeyTable(millionKeys)}\n\n`);
  const cluster = await clusterFigures(parts, effort);
  const sdk = parts.includes('sdk') ? await sdkFigures(effort) : undefined;
  if (parts.includes('takeover'))
    process.stdout.write(`${await measureTakeover(effortOf({ rounds: 7, seconds: 0 }).rounds)}\n\n`);
  if (parts.includes('costs'))
    await printCosts(effortOf({ rounds: 15, seconds: 1 }), values.quick, values.shape);
  const features = parts.includes('features') ? await featureFigures() : undefined;
  if (parts.includes('crowd')) await crowdFigures();
  await capacityFigures(parts);
  if (parts.includes('users')) await userFigures(effort);
  if (parts.includes('engine')) await engineFigures();
  if (parts.includes('start')) await startFigures();
  if (parts.includes('backup'))
    process.stdout.write(`${await measureBackup(keys, values.quick, values['backup-volume'])}\n\n`);
  if (parts.includes('restore')) process.stdout.write(`${await measureRestore(keys, effort.rounds)}\n\n`);
  if (parts.includes('preload')) process.stdout.write(`${await measurePreload(effort.rounds)}\n\n`);
  const profiles = parts.includes('profile') ? await profileMix(setting, effort, values.shape) : [];
  for (const profile of profiles) process.stdout.write(`${profileTable(profile)}\n\n`);
  const folder = join(repositoryRoot, 'test/benchmark/results');
  mkdirSync(folder, { recursive: true });
  const result = {
    at: new Date().toISOString(),
    machine,
    effort,
    latency,
    headline,
    comparisons,
    millionKeys,
    cluster,
    sdk,
    features,
    profiles,
  };
  writeFileSync(join(folder, 'latest.json'), `${JSON.stringify(result, null, 2)}\n`);
}

if (values.help) process.stdout.write(`${usage}\n`);
else if (values.against !== undefined && values.only !== 'features')
  await compareBuilds(values.against, effortOf({ rounds: 5, seconds: 1 }), keys, values.shape);
else await main();
