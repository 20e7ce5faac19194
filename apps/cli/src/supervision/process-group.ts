import { readdirSync, readFileSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';
import { msUntilStop } from './stop-schedule.js';

const firstPollMs = 10;
const longestPollMs = 250;

/** A POSIX process group. Once it has exited, its ID may be reused, so it receives no more signals. */
export class ProcessGroup {
  private hasExited = false;
  private killTimer: NodeJS.Timeout | undefined;
  /** The last member seen running. Checking it first avoids a scan of all processes. */
  private runningMember: string | undefined;

  constructor(readonly id: number) {}

  get isStopping(): boolean {
    return this.killTimer !== undefined;
  }

  /** Returns false if the group has no process. */
  signal(signal: NodeJS.Signals | 0): boolean {
    if (this.hasExited) return false;
    try {
      return process.kill(-this.id, signal);
    } catch (error) {
      // EPERM: the remaining processes belong to another user.
      return (error as NodeJS.ErrnoException).code !== 'ESRCH';
    }
  }

  /** Sends SIGTERM now, and SIGKILL after the grace period or before the deadline, whichever is first. */
  stop(graceMs: number, deadline: number): void {
    if (this.isStopping) return;
    this.signal('SIGTERM');
    // A paused process handles SIGTERM only after it continues.
    this.signal('SIGCONT');
    this.killTimer = setTimeout(() => this.signal('SIGKILL'), Math.min(graceMs, msUntilStop(deadline, 0)));
  }

  /** Polls, because only a parent is notified of an exit. */
  async exited(): Promise<void> {
    let idleScans = 0;
    for (let pollMs = firstPollMs; this.signal(0); pollMs = Math.min(2 * pollMs, longestPollMs)) {
      idleScans = this.hasOnlyZombies() ? idleScans + 1 : 0;
      // A scan can miss a process that is forked meanwhile. Hence the second scan, and the signal.
      if (idleScans === 2) {
        this.signal('SIGKILL');
        break;
      }
      await delay(pollMs);
    }
    this.hasExited = true;
    clearTimeout(this.killTimer);
  }

  /** In a container without an init process, orphans are never reaped and stay in their group. */
  private hasOnlyZombies(): boolean {
    if (this.runningMember !== undefined && this.stateOf(this.runningMember) === 'running') return false;
    const members = processIds().filter((pid) => this.stateOf(pid) !== undefined);
    this.runningMember = members.find((pid) => this.stateOf(pid) === 'running');
    return members.length > 0 && this.runningMember === undefined;
  }

  /** Undefined for a process that is not in this group. */
  private stateOf(pid: string): 'running' | 'zombie' | undefined {
    try {
      const stat = readFileSync(`/proc/${pid}/stat`, 'latin1');
      // The fields follow the executable's name, which may contain spaces and parentheses.
      const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
      const [state, groupId, threads] = [fields[0], Number(fields[2]), Number(fields[17])];
      if (groupId !== this.id) return undefined;
      return state === 'Z' && threads <= 1 ? 'zombie' : 'running';
    } catch {
      return undefined;
    }
  }
}

/** Empty on a system without /proc. */
function processIds(): string[] {
  try {
    return readdirSync('/proc').filter((name) => /^\d+$/.test(name));
  } catch {
    return [];
  }
}
