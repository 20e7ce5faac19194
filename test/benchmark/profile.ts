import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { profiledLoads } from './latency/profiled-loads.js';
import { prepare } from './mix/mix.js';
import { mixRows } from './mix/mix-row.js';
import { type MixSetting, MixTarget } from './mix/mix-target.js';
import { type Effort } from './requests.js';

/** A function with its share of the main thread's busy time, without the functions that it calls. */
export interface ProfileRow {
  readonly functionName: string;
  readonly share: number;
}

export interface LoadProfile {
  /** The load that ran. */
  readonly load: string;
  /** The time of the main thread per request in microseconds, including the profiler. */
  readonly busyMicroseconds: number;
  readonly requestsPerSecond: number;
  readonly rows: readonly ProfileRow[];
}

export interface CpuProfile {
  readonly nodes: readonly {
    readonly id: number;
    readonly callFrame: { readonly functionName: string; readonly url: string; readonly lineNumber: number };
  }[];
  /** In microseconds of the monotonic clock. */
  readonly startTime: number;
  readonly samples: readonly number[];
  readonly timeDeltas: readonly number[];
}

const rowsShown = 12;
const idle = ['(idle)', '(program)', '(root)'];

/** A row that ran, and the last part of its time, in microseconds of the monotonic clock. */
interface Run {
  readonly load: string;
  readonly requestsPerSecond: number;
  readonly from: number;
  readonly to: number;
}

/** Runs rows of the mix under V8's profiler, and shows how the main thread of the leader spends the time. */
export async function profileMix(
  setting: MixSetting,
  effort: Effort,
  nameContains: string,
): Promise<LoadProfile[]> {
  const folder = mkdtempSync(join(tmpdir(), 'bench-profile-'));
  const target = await MixTarget.start('conclave', setting, ['--cpu-prof', `--cpu-prof-dir=${folder}`]);
  const now = (): number => Number(process.hrtime.bigint() / 1_000n);
  try {
    const rows = [
      ...profiledLoads.filter(({ name }) => name.includes(nameContains)),
      ...mixRows(await prepare(target.call), nameContains),
    ];
    await target.finishStart();
    if (setting.asUser) await target.logIn();
    const runs: Run[] = [];
    for (const row of rows) {
      process.stderr.write(`  profile of ${row.name}\n`);
      const begun = now();
      const requestsPerSecond = await row.run(target, effort);
      runs.push({ load: row.name, requestsPerSecond, from: (begun + now()) / 2, to: now() });
    }
    // Node writes the profiles when it ends. Their names have the process and the thread.
    const ofMainThread = `.${target.leaderPid}.0.`;
    await target.stop();
    const [file] = readdirSync(folder).filter((name) => name.includes(ofMainThread));
    const profile = JSON.parse(readFileSync(join(folder, file), 'utf8')) as CpuProfile;
    return runs.map((run) => summarise(profile, run));
  } finally {
    await target.remove();
    rmSync(folder, { recursive: true, force: true });
  }
}

/** The time of each function in microseconds, without the functions that it calls. */
export function selfTimes(profile: CpuProfile, from = 0, to = Infinity): Map<string, number> {
  const names = new Map(
    profile.nodes.map(({ id, callFrame }) => [
      id,
      callFrame.url === ''
        ? callFrame.functionName
        : `${callFrame.functionName || '(anonymous)'} ${callFrame.url.split('/').slice(-2).join('/')}`,
    ]),
  );
  const times = new Map<string, number>();
  let time = profile.startTime;
  profile.samples.forEach((id, at) => {
    time += profile.timeDeltas[at];
    if (time < from || time > to) return;
    const name = names.get(id) ?? '(unknown)';
    times.set(name, (times.get(name) ?? 0) + profile.timeDeltas[at]);
  });
  return times;
}

function summarise(profile: CpuProfile, { load, requestsPerSecond, from, to }: Run): LoadProfile {
  const times = [...selfTimes(profile, from, to)].filter(([name]) => !idle.includes(name));
  const busy = times.reduce((sum, [, time]) => sum + time, 0);
  const rows = times
    .sort(([, a], [, b]) => b - a)
    .slice(0, rowsShown)
    .map(([functionName, time]) => ({ functionName, share: time / busy }));
  const requests = (requestsPerSecond * (to - from)) / 1e6;
  return { load, requestsPerSecond, busyMicroseconds: busy / requests, rows };
}
