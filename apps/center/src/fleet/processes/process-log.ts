import { type Report } from '../instance/taken-releases.js';
import { identityOf, processOf } from './identity.js';
import { type Process, reduce, type Removal } from './lifecycle.js';
import { timeouts } from './timeouts.js';

export interface Moment {
  /** In the log's own time. */
  readonly at: number;
  /** In milliseconds since the Unix epoch. */
  readonly wall: number;
}

export interface Transition {
  readonly before?: Process | undefined;
  readonly after: Process;
}

/** Turns changes of reports into the lifecycle's events, and keeps the resulting processes. */
export class ProcessLog {
  /** By environment and process. */
  private readonly processes = new Map<string, Process>();
  /** By the key of a report: its process. */
  private readonly owners = new Map<string, string>();
  /** A client that shares its ID moves between two names. These are the entries of the names that it has left. */
  private readonly moved = new Set<string>();

  constructor(private readonly onTransition?: (transition: Transition) => void) {}

  get all(): readonly Process[] {
    return [...this.processes].flatMap(([id, process]) => (this.moved.has(id) ? [] : process));
  }

  get keys(): readonly string[] {
    return [...this.owners.keys()];
  }

  find(env: string, process: string): Process | undefined {
    return this.processes.get(env + process);
  }

  put(key: string, report: Report, { at }: Moment, kind: 'reported' | 'adopted'): void {
    const { startedAt = Infinity, stopping, sharedId } = report.row;
    const id = idOf(report);
    // An adopted report follows a gap, in which its predecessor may have announced a stop.
    const removal = kind === 'adopted' ? 'unseen' : 'replaced';
    if (this.owners.get(key) !== id) this.remove(key, { kind: removal, at, endedBy: startedAt });
    this.owners.set(key, id);
    const otherId = idOf(underOtherName(report));
    const other = otherId === id ? undefined : this.processes.get(otherId);
    // A client that moves back from its alias marks that row as stopping, although it continues.
    const isAlias = report.id.instance === sharedId?.alias;
    const isLeaving = isAlias && stopping === true && other !== undefined && other.removal === undefined;
    const before = this.processes.get(other && !isLeaving && !this.moved.has(otherId) ? otherId : id);
    this.moved.delete(id);
    if (other !== undefined) this.moved.add(isLeaving ? id : otherId);
    this.set(id, before, reduce(before, { kind, at, report }));
  }

  delete(key: string, { at, wall }: Moment, kind: 'deleted' | 'unseen'): void {
    this.remove(key, { kind, at, endedBy: wall - timeouts.earliestExpiryMs });
  }

  /** Forgets the processes that have had no report since a time, except for those that are `kept`. */
  forget(removedBefore: number, kept: ReadonlySet<Process>): void {
    for (const [id, process] of this.processes) {
      if ((process.removal?.at ?? Infinity) >= removedBefore || kept.has(process)) continue;
      this.processes.delete(id);
      this.moved.delete(id);
    }
  }

  private remove(key: string, removal: Removal): void {
    const id = this.owners.get(key);
    if (id === undefined) return;
    this.owners.delete(key);
    const before = this.processes.get(id);
    this.set(id, before, reduce(before, removal));
  }

  private set(id: string, before: Process | undefined, after: Process): void {
    this.processes.set(id, after);
    if (!this.moved.has(id)) this.onTransition?.({ before, after });
  }
}

function idOf(report: Report): string {
  return report.id.env + processOf(identityOf(report));
}

/** Without a shared ID, it has no other name. */
function underOtherName({ id, row }: Report): Report {
  const { instanceId = id.instance, alias = id.instance } = row.sharedId ?? {};
  return { id: { ...id, instance: id.instance === alias ? instanceId : alias }, row };
}
