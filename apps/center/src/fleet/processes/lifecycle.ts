import { type InstanceRow } from '@conclave/config-model';
import { type Report } from '../instance/taken-releases.js';
import { type Identity, identityOf } from './identity.js';
import { timeouts } from './timeouts.js';

/**
 * A process reports that it has `stopped` after a signal, `finished` by itself with exit code 0, or `crashed`. It is
 * `silent` when its report has gone without that: it was killed, or is frozen or cut off. No state is final.
 */
export type ProcessState = 'starting' | 'up' | 'stopped' | 'finished' | 'crashed' | 'silent';

interface Reported {
  /** `adopted`: the report is older than the log. */
  readonly kind: 'reported' | 'adopted';
  readonly at: number;
  readonly report: Report;
}

export interface Removal {
  /** `replaced`: another process has overwritten the report. `unseen`: the center may have missed a later report. */
  readonly kind: 'deleted' | 'replaced' | 'unseen';
  readonly at: number;
  /** If a silent process has ended, it did so before this time, in milliseconds since the Unix epoch. */
  readonly endedBy: number;
}

/** One run of an instance. Its times are those of its events. */
export interface Process {
  /** That of its first report. It stays the same object, also when the process moves to an alias. */
  readonly identity: Identity;
  readonly state: ProcessState;
  readonly since: number;
  /** The time of its first report in the log. */
  readonly appearedAt: number;
  /** True when it already had a report at the start of the log. */
  readonly isAdopted: boolean;
  /** Its last report before a stop, and its last one of all. */
  readonly active: Report;
  readonly last: Report;
  /** Set while it has no report in the store. */
  readonly removal?: Removal;
}

/** The lifecycle, as a pure function. @param before undefined only for a process's first report. */
export function reduce(before: Process | undefined, event: Reported | Removal): Process {
  const next = 'report' in event ? afterReport(before, event) : afterRemoval(before!, event);
  return { ...next, since: next.state === before?.state ? before.since : event.at };
}

function afterReport(before: Process | undefined, { kind, at, report }: Reported): Omit<Process, 'since'> {
  const { identity = identityOf(report), active = report, isAdopted = kind === 'adopted' } = before ?? {};
  const state = reportedState(report.row);
  const appearedAt = before?.appearedAt ?? at;
  return {
    identity,
    state,
    appearedAt,
    isAdopted,
    active: report.row.stopping === true ? active : report,
    last: report,
  };
}

function afterRemoval(before: Process, removal: Removal): Process {
  return { ...before, state: stateAfterRemoval(before.last.row, removal.kind), removal };
}

export function reportedState(row: InstanceRow): ProcessState {
  if (row.crashed === true) return 'crashed';
  if (row.stopping === true) return row.finished === true ? 'finished' : 'stopped';
  return row.starting === true ? 'starting' : 'up';
}

/** Silence is suspect only if the center would have seen the announcement of a stop. */
export function stateAfterRemoval(last: InstanceRow, kind: Removal['kind']): ProcessState {
  const state = reportedState(last);
  if (!isRunning(state)) return state;
  return kind === 'unseen' ? 'stopped' : 'silent';
}

export function isRunning(state: ProcessState): boolean {
  return state === 'starting' || state === 'up';
}

export function hasStopped(state: ProcessState | undefined): boolean {
  return state === 'stopped' || state === 'finished';
}

/** True while a silent process has not been silent for long enough to count as crashed. */
export function mayReturn({ state, since, removal }: Process, now: number): boolean {
  const returnMs = removal?.kind === 'replaced' ? timeouts.replacedReturnMs : timeouts.expiredReturnMs;
  return state === 'silent' && now - since < returnMs;
}
