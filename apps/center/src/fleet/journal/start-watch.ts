import { presumedStartMs } from '@conclave/client/internal';
import { type InstanceRow, stopCapability } from '@conclave/config-model';
import { releaseIdOf } from '../instance/failed-starts.js';
import { reportedDocuments } from '../instance/reported-releases.js';
import { digestOf, trackedMax } from './journal-state.js';

/** A process that has closed its client can still report a death. */
const exitMs = 5_000;

/** How the start of one process has ended. */
export interface StartResult {
  /** `presumed`: it was up before this center saw it, so it may have started with earlier releases. */
  readonly kind: 'succeeded' | 'presumed' | 'failed';
  /** A digest. */
  readonly process: string;
  readonly startedAt: number;
  /** By `app/namespace`. */
  readonly releases: ReadonlyMap<string, string>;
}

interface Start {
  row: InstanceRow;
  /** The first release that it has reported of each namespace. */
  readonly releases: Map<string, string>;
  /** When it succeeds, unless it dies first. */
  succeedsAt: number;
}

/** Follows the reports of one app, to find out which starts succeed. */
export class StartWatch {
  /** The results that are not recorded yet, the oldest first. */
  results: StartResult[] = [];
  /** The last release of each namespace with which a start has succeeded. */
  readonly proven = new Map<string, string>();
  private readonly starts = new Map<string, Start>();
  /** The latest processes that have left their row, because they can report again. Each has any start that a stop has ended. */
  private readonly departed = new Map<string, Start | undefined>();

  get dueAt(): number {
    return [...this.starts.values()].reduce((at, { succeedsAt }) => Math.min(at, succeedsAt), Infinity);
  }

  /** Takes a report of the center's first view. */
  adopt(instance: string, row: InstanceRow, now: number): void {
    if (row.starting === true) this.update(instance, undefined, row, now);
    else if (row.crashed !== true)
      this.conclude('presumed', processOf(instance, row), { row, releases: new Map(releasesOf(row)) });
  }

  /** Takes a change of one row. @returns true if it concerns a start. */
  update(
    instance: string,
    before: InstanceRow | undefined,
    row: InstanceRow | undefined,
    now: number,
  ): boolean {
    const previous = before && processOf(instance, before);
    const process = row && processOf(instance, row);
    if (previous !== undefined && previous !== process) this.vacate(previous);
    if (row === undefined || process === undefined) return true;
    const isNew = previous !== process && !this.starts.has(process) && !this.departed.has(process);
    if (isNew && row.capabilities?.includes(stopCapability) === true)
      this.starts.set(process, { row, releases: new Map(), succeedsAt: now + presumedStartMs });
    // A failed start can close its client, and report its death only at the exit.
    const start = this.starts.get(process) ?? (row.crashed === true ? this.departed.get(process) : undefined);
    if (start !== undefined) this.advance(process, start, row, now);
    // It was displaced by a client with the same ID, or its lease had expired.
    else if (previous !== process && row.crashed !== true) this.revive(process, row, now);
    return start !== undefined || previous !== process;
  }

  /** Concludes the starts that have lasted long enough. */
  settle(now: number): void {
    for (const [process, start] of this.starts)
      if (start.succeedsAt <= now) this.conclude('succeeded', process, start);
  }

  private advance(process: string, start: Start, row: InstanceRow, now: number): void {
    for (const [name, release] of releasesOf(row))
      if (!start.releases.has(name)) start.releases.set(name, release);
    const hasStarted =
      start.row.starting === true ||
      reportedDocuments(row).some(({ running }) => running.outcome?.checks?.start !== undefined);
    start.row = row;
    if (row.crashed === true) this.conclude('failed', process, start);
    else if (row.finished === true) start.succeedsAt = now + exitMs;
    else if (row.stopping === true || row.starting === true) start.succeedsAt = Infinity;
    else if (hasStarted) this.conclude('succeeded', process, start);
  }

  private vacate(process: string): void {
    const start = this.starts.get(process);
    this.departed.set(process, start?.row.stopping === true ? start : undefined);
    if (this.departed.size > trackedMax) this.departed.delete(this.departed.keys().next().value!);
    if (start === undefined || start.row.finished === true) return;
    if (start.row.stopping === true) this.starts.delete(process);
    else this.conclude('failed', process, start);
  }

  private revive(process: string, row: InstanceRow, now: number): void {
    this.results = this.results.filter((each) => each.process !== process || each.kind !== 'failed');
    if (row.starting === true || now - (row.startedAt ?? 0) < 2 * presumedStartMs) {
      const start = { row, releases: new Map<string, string>(), succeedsAt: now + presumedStartMs };
      this.starts.set(process, start);
      this.advance(process, start, row, now);
    }
  }

  private conclude(kind: StartResult['kind'], process: string, start: Omit<Start, 'succeedsAt'>): void {
    this.starts.delete(process);
    const { namespaces, startedAt = 0 } = start.row;
    // It has started with earlier values.
    if (kind !== 'failed' && [...namespaces.values()].some(({ state }) => state === 'rejected')) return;
    const { releases } = start;
    if (kind !== 'failed') for (const [name, release] of releases) this.prove(name, release);
    this.results.push({ kind, process: digestOf(process), startedAt, releases });
    if (this.results.length > trackedMax) this.results.shift();
  }

  private prove(name: string, release: string): void {
    this.proven.set(name, release);
    if (this.proven.size > trackedMax) this.proven.delete(this.proven.keys().next().value!);
  }
}

function processOf(instance: string, { sharedId, startedAt }: InstanceRow): string {
  return `${sharedId?.instanceId ?? instance} ${startedAt}`;
}

/** The current releases that it runs as a new process would. */
function releasesOf(row: InstanceRow): readonly (readonly [name: string, release: string])[] {
  const documents = reportedDocuments(row);
  if (documents.some(({ running }) => running.gray !== undefined)) return [];
  return documents
    .filter(({ running, applied }) => running.release > 0n && (applied.source ?? 'live') === 'live')
    .filter(({ running }) => (running.awaitsRestart ?? running.changedSinceStartup) === undefined)
    .map(({ name, running }) => [name, releaseIdOf(running)]);
}
