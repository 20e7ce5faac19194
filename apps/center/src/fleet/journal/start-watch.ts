import { type InstanceRow } from '@conclave/config-model';
import { releaseIdOf } from '../instance/failed-starts.js';
import { reportedDocuments } from '../instance/reported-releases.js';
import { type Report } from '../instance/taken-releases.js';
import { processOf } from '../processes/identity.js';
import { hasStopped, type Process } from '../processes/lifecycle.js';
import { type Transition } from '../processes/process-log.js';
import { timeouts } from '../processes/timeouts.js';
import { digestOf, trackedMax } from './journal-state.js';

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
  process: Process;
  /** The first release that it has reported of each namespace. */
  readonly releases: Map<string, string>;
  /** When it succeeds, unless it crashes first. */
  succeedsAt: number;
}

/** Reads from the transitions of one app's processes which of their starts succeed. */
export class StartWatch {
  /** The results that are not recorded yet, the oldest first. */
  results: StartResult[] = [];
  /** The last release of each namespace with which a start has succeeded. */
  readonly proven = new Map<string, string>();
  private readonly starts = new Map<string, Start>();
  /**
   * Recognizes a process that reports again after its report was removed. If it stopped while it was starting, the value
   * is that start, which still fails if the process then reports a crash.
   */
  private readonly departed = new Map<string, Start | undefined>();

  get dueAt(): number {
    return [...this.starts.values()].reduce((at, { succeedsAt }) => Math.min(at, succeedsAt), Infinity);
  }

  /** @returns true if it concerns a start. */
  take({ before, after: process }: Transition, now: number): boolean {
    const id = processOf(process.identity);
    if (process.removal !== undefined) {
      this.depart(id, process);
      return true;
    }
    const hasArrived = before === undefined || before.removal !== undefined;
    const start = this.starts.get(id) ?? (hasArrived ? this.arrive(id, process, now) : undefined);
    if (start !== undefined) this.advance(start, process, now);
    return hasArrived || start !== undefined;
  }

  /** Concludes the starts that have lasted long enough. */
  settle(now: number): void {
    for (const start of this.starts.values()) if (start.succeedsAt <= now) this.conclude('succeeded', start);
  }

  /** @returns the start that its report begins or continues. */
  private arrive(id: string, process: Process, now: number): Start | undefined {
    const { state, isAdopted, last } = process;
    const start = { process, releases: new Map(), succeedsAt: now + timeouts.presumedStartMs };
    if (this.departed.has(id)) {
      // A failed start can close its client, and report its crash only at the exit.
      if (state === 'crashed') return this.departed.get(id);
      // It was displaced by a client with the same ID, or its lease had expired.
      const digest = storedDigestOf(last);
      this.results = this.results.filter((each) => each.process !== digest || each.kind !== 'failed');
      const isYoung = now - (last.row.startedAt ?? 0) < 2 * timeouts.presumedStartMs;
      return state === 'starting' || isYoung ? start : undefined;
    }
    if (!isAdopted || state === 'starting') return start;
    if (state !== 'crashed') this.conclude('presumed', { ...start, releases: new Map(releasesOf(last.row)) });
    return undefined;
  }

  private advance(start: Start, process: Process, now: number): void {
    const { state, last } = process;
    for (const [name, release] of releasesOf(last.row))
      if (!start.releases.has(name)) start.releases.set(name, release);
    const hasStarted =
      start.process.state === 'starting' ||
      reportedDocuments(last.row).some(({ running }) => running.outcome?.checks?.start !== undefined);
    start.process = process;
    this.starts.set(processOf(process.identity), start);
    if (state === 'crashed') this.conclude('failed', start);
    else if (state === 'finished') start.succeedsAt = now + timeouts.exitMs;
    else if (state !== 'up') start.succeedsAt = Infinity;
    else if (hasStarted) this.conclude('succeeded', start);
  }

  private depart(id: string, { state }: Process): void {
    const start = this.starts.get(id);
    remember(this.departed, id, hasStopped(state) ? start : undefined);
    if (state === 'stopped') this.starts.delete(id);
    else if (state === 'silent' && start !== undefined) this.conclude('failed', start);
  }

  private conclude(kind: StartResult['kind'], { process, releases }: Start): void {
    this.starts.delete(processOf(process.identity));
    const { namespaces, startedAt = 0 } = process.last.row;
    // It has started with earlier values.
    if (kind !== 'failed' && [...namespaces.values()].some(({ state }) => state === 'rejected')) return;
    if (kind !== 'failed') for (const [name, release] of releases) remember(this.proven, name, release);
    this.results.push({ kind, process: storedDigestOf(process.last), startedAt, releases });
    if (this.results.length > trackedMax) this.results.shift();
  }
}

/** Centers of all versions must store the same digest, so that they count a process once. */
function storedDigestOf({ id, row }: Report): string {
  return digestOf(`${row.sharedId?.instanceId ?? id.instance} ${row.startedAt}`);
}

function remember<Value>(latest: Map<string, Value>, key: string, value: Value): void {
  latest.set(key, value);
  if (latest.size > trackedMax) latest.delete(latest.keys().next().value!);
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
