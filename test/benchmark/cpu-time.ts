import { readFileSync } from 'node:fs';

/** CPU time in microseconds. */
export interface CpuTime {
  readonly total: number;
  readonly kernel: number;
}

const microsecondsPerTick = 10_000;

/** The time of processes and of their children that have exited (proc(5), fields 14 to 17). NaN except on Linux. */
export function cpuTimeOf(pids: readonly number[]): CpuTime {
  if (process.platform !== 'linux') return { total: Number.NaN, kernel: Number.NaN };
  let [total, kernel] = [0, 0];
  for (const pid of pids) {
    const fields = readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ')[1].split(' ');
    const [user, system, childUser, childSystem] = fields.slice(11, 15).map(Number);
    total += (user + system + childUser + childSystem) * microsecondsPerTick;
    kernel += (system + childSystem) * microsecondsPerTick;
  }
  return { total, kernel };
}

/** The time of all cores since boot. Idle time includes waiting for the disk. NaN except on Linux. */
export function coreTicks(): { idleTicks: number; allTicks: number } {
  if (process.platform !== 'linux') return { idleTicks: Number.NaN, allTicks: Number.NaN };
  // user, nice, system, idle, iowait, irq, softirq and steal
  const ticks = readFileSync('/proc/stat', 'utf8').split(/\s+/).slice(1, 9).map(Number);
  return { idleTicks: ticks[3] + ticks[4], allTicks: ticks.reduce((sum, each) => sum + each) };
}
