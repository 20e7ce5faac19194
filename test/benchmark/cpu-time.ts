import { readdirSync, readFileSync } from 'node:fs';
import { type MemberProcess } from '../members/member-process.js';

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

/** The CPU time of this process's children that have exited. */
export function childrenCpuMs(): number {
  const [user, system] = readFileSync('/proc/self/stat', 'utf8').split(') ')[1].split(' ').slice(13, 15);
  return ((Number(user) + Number(system)) * microsecondsPerTick) / 1_000;
}

/** The time of all cores since boot. Idle time includes waiting for the disk. NaN except on Linux. */
export function coreTicks(): { idleTicks: number; allTicks: number } {
  if (process.platform !== 'linux') return { idleTicks: Number.NaN, allTicks: Number.NaN };
  // user, nice, system, idle, iowait, irq, softirq and steal
  const ticks = readFileSync('/proc/stat', 'utf8').split(/\s+/).slice(1, 9).map(Number);
  return { idleTicks: ticks[3] + ticks[4], allTicks: ticks.reduce((sum, each) => sum + each) };
}

export function centerPid({ pid }: MemberProcess): number {
  return Number(readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').trim());
}

/** Of all threads, so garbage collection and compilation count. */
export function cpuMs(pid: number): number {
  const threadNs = (thread: string): number =>
    parseInt(readFileSync(`/proc/${pid}/task/${thread}/schedstat`, 'utf8'), 10);
  return readdirSync(`/proc/${pid}/task`).reduce((sum, thread) => sum + threadNs(thread), 0) / 1e6;
}
