import { setTimeout as delay } from 'node:timers/promises';
import { type MemberKind } from '../members/member-process.js';
import { type Limit } from './cluster/limit.js';
import { median } from './rounds.js';
import { StartTarget } from './start-target.js';

export interface StartSetting {
  readonly keys: number;
  readonly isQuick: boolean;
  /** True to switch authentication on. A start then includes the user's login. */
  readonly asUser: boolean;
}

/** The milliseconds of each start in one situation. */
interface Starts {
  readonly name: string;
  readonly atMost: number;
  readonly times: readonly number[];
}

const loads = [
  { name: 'puts', lanes: 200, putsPerRequest: 1 },
  { name: 'transactions of 100 puts', lanes: 8, putsPerRequest: 100 },
] as const;

/** Measures the time from the spawn of a member to its first answer to a linearizable read. */
export async function measureStart(setting: StartSetting): Promise<Limit[]> {
  const ours = await measure('conclave', setting, setting.isQuick ? 1 : 5);
  // etcd takes many seconds for a start with a million keys.
  const etcd = await measure('etcd', setting, 1);
  return ours.map(({ name, atMost, times }, row) => {
    const [least, most, theirs] = [Math.min(...times), Math.max(...times), median(etcd[row].times)].map(
      Math.round,
    );
    return { name, unit: 'ms', value: median(times), atMost, note: `${least} to ${most}; etcd ${theirs}` };
  });
}

async function measure(kind: MemberKind, setting: StartSetting, rounds: number): Promise<Starts[]> {
  const emptyRounds = setting.isQuick ? 1 : 5;
  const first = await repeat(emptyRounds, () => withTarget(kind, (target) => target.start()));
  return withTarget(kind, async (target) => {
    await target.start();
    if (setting.asUser) await target.secure();
    const again = await repeat(emptyRounds, () => restart(target));
    return [
      { name: 'new data directory', atMost: 300, times: first },
      { name: 'no keys, after kill -9', atMost: 300, times: again },
      ...(await measureFilled(target, setting, rounds)),
    ];
  });
}

async function measureFilled(
  target: StartTarget,
  { keys, isQuick }: StartSetting,
  rounds: number,
): Promise<Starts[]> {
  await target.fill(keys);
  const row = (situation: string, times: readonly number[]): Starts => {
    const name = `${keys.toLocaleString('en-US')} keys, after kill -9 ${situation}`;
    process.stderr.write(`  ${name}: ${times.map(Math.round).join(', ')} ms\n`);
    return { name, atMost: 1_000, times };
  };
  // A member has flushed everything after this time.
  await delay(isQuick ? 0 : 4_000);
  const rows = [row('at rest', await repeat(1, () => restart(target)))];
  for (const load of loads) {
    const times = await repeat(rounds, async (round) => {
      // The kills fall into different phases of the flushes.
      await target.writeUntilKilled(load, keys, isQuick ? 300 : 2_500 + 370 * round);
      return target.start();
    });
    rows.push(row(`amid ${load.name}`, times));
  }
  return rows;
}

async function restart(target: StartTarget): Promise<number> {
  await target.kill();
  return target.start();
}

async function repeat(rounds: number, run: (round: number) => Promise<number>): Promise<number[]> {
  const times: number[] = [];
  for (let round = 0; round < rounds; round++) times.push(await run(round));
  return times;
}

async function withTarget<T>(kind: MemberKind, run: (target: StartTarget) => Promise<T>): Promise<T> {
  const target = await StartTarget.create(kind);
  try {
    return await run(target);
  } finally {
    await target.remove();
  }
}
