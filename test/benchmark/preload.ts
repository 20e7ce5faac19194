import { CenterClient } from '@conclave/center-api';
import { execFile } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { PackedPackages } from '../e2e/packages/packed-packages.js';
import { MemberProcess } from '../members/member-process.js';
import { type RatioRow, ratioRowTable } from './ratio-row.js';
import { limitTable } from './report.js';
import { alternate, median } from './rounds.js';

const startsPerRound = 5;
const names = Array.from({ length: 30 }, (_, at) => `VARIABLE_${at}`);
const password = 'a long root password';

/** Loads first in every process, and notes when it opens its first connection. */
const probe = `
  require('node:diagnostics_channel').subscribe('net.client.socket', () => (exports.connectedAt ??= performance.now()));`;

/** Prints the milliseconds that the process has used when the application starts, and its CPU time at the exit. */
const application = `
  const cpu = () => (process.cpuUsage().user + process.cpuUsage().system) / 1000;
  const start = { cpu: cpu(), wall: performance.now() };
  start.roundTrips = start.wall - (require('./probe.cjs').connectedAt ?? start.wall);
  const isLoaded = process.env.${names[0]} === 'secret';
  process.on('exit', () => require('node:fs').writeSync(1, JSON.stringify({ ...start, total: cpu(), isLoaded })));`;

const sides = {
  empty: [],
  sdk: ['--import', '@conclave/client'],
  preload: ['--import', '@conclave/client/register'],
} as const;

type Side = keyof typeof sides;
type Times = Readonly<Record<'cpu' | 'total' | 'wall' | 'roundTrips', number>>;
type Samples = Readonly<Record<Side, readonly Times[]>>;

/** Compares what the preload and an import of the SDK add to an empty process. Both are the packed package. */
export async function measurePreload(rounds: number): Promise<string> {
  const packed = PackedPackages.create();
  const member = await MemberProcess.create('conclave', { flags: ['--bcrypt-cost=4'] });
  try {
    await member.start();
    const url = await adopt(packed.project, member);
    const samples: Record<Side, Times[]> = { empty: [], sdk: [], preload: [] };
    // The first start creates the cache, and makes the member verify the token.
    await start(packed.project, url, 'preload');
    await alternate('CPU time (ms)', Object.keys(sides) as Side[], rounds, async (side) => {
      const starts: Times[] = [];
      while (starts.length < startsPerRound) starts.push(await start(packed.project, url, side));
      const of = (name: keyof Times): number => median(starts.map((times) => times[name]));
      samples[side].push({
        cpu: of('cpu'),
        total: of('total'),
        wall: of('wall'),
        roundTrips: of('roundTrips'),
      });
      return of('cpu');
    });
    return tables(samples);
  } finally {
    await member.remove();
    packed.remove();
  }
}

/** Follows the adoption guide, and returns the connection URL. */
async function adopt(cwd: string, member: MemberProcess): Promise<string> {
  const options = { url: member.url, author: { kind: 'program', name: 'benchmark' } } as const;
  await new CenterClient(options).createAdministrator({ password });
  await new CenterClient({ ...options, user: { name: 'root', password } }).enableAuthentication();
  const env = { CONCLAVE_CENTER_URL: member.url, CONCLAVE_USER: `root:${password}` };
  const conclave = (line: string) => node([member.program, ...line.split(' ')], cwd, env);
  const lines = names.map((name, at) => `${name}=${at === 0 ? 'secret' : at}\n`);
  writeFileSync(join(cwd, 'shop.env'), lines.join(''));
  writeFileSync(join(cwd, '.env.example'), names.map((name) => `${name}=\n`).join(''));
  writeFileSync(join(cwd, 'probe.cjs'), probe);
  writeFileSync(join(cwd, 'main.cjs'), application);
  await conclave(`config import shop.env --app shop --namespace env --create --secret ${names[0]}`);
  await conclave('config release shop/env');
  return (await conclave('tokens create shop --url --namespaces env')).trim();
}

async function start(cwd: string, url: string, side: Side): Promise<Times> {
  const output = await node(['--require', './probe.cjs', ...sides[side], 'main.cjs'], cwd, {
    CONCLAVE_URL: url,
    XDG_CACHE_HOME: cwd,
  });
  const times = JSON.parse(output) as Times & { readonly isLoaded: boolean };
  if (side === 'preload' && !times.isLoaded) throw new Error('the preload did not set the variables');
  return times;
}

async function node(words: readonly string[], cwd: string, env: NodeJS.ProcessEnv): Promise<string> {
  return (await promisify(execFile)(process.execPath, words, { cwd, env })).stdout;
}

function tables(samples: Samples): string {
  const added = (side: Side, name: keyof Times): number[] =>
    samples[side].map((times, round) => times[name] - samples.empty[round][name]);
  const row = (name: string, figure: keyof Times): RatioRow => ({
    name,
    unit: ' ms',
    dividend: { name: 'preload', figures: added('preload', figure) },
    divisor: { name: 'SDK import', figures: added('sdk', figure) },
  });
  const ratios = ratioRowTable([
    { ...row('added CPU time until the application starts', 'cpu'), atMost: 1.5 },
    row('added CPU time until the process has exited', 'total'),
    row('added wall time until the application starts', 'wall'),
  ]);
  const roundTrips = {
    name: 'wall time from the first connection until the application starts',
    unit: 'ms',
    value: median(samples.preload.map((times) => times.roundTrips)),
    atMost: undefined,
    note: 'the round trips with their CPU time, and the cache write',
  };
  return `${ratios}\n\n${limitTable([roundTrips], 'the preload')}`;
}
