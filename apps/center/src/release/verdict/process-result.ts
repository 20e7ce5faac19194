import { type EvidenceCause, hasFailedInUse, hasPassed, judgeInstance } from '@conclave/center-api';
import { formatRef, type InstanceRow, isFailing, preloadCapability } from '@conclave/config-model';
import { messageSources } from '../../fleet/instance/report-messages.js';
import { stateOfReport } from '../../fleet/instance/report-states.js';
import { judgeAsReported, reportedDocuments } from '../../fleet/instance/reported-releases.js';
import { type InForceByName, type Report } from '../../fleet/instance/taken-releases.js';
import { type StoredDocument } from '../../fleet/verdict/verdict-row.js';
import { type LoggedProcess, type ProcessEnd } from './process-log.js';

/**
 * A process at the release. `failed` with the previous release, or `failing` for another reason. `unproven`: it was
 * starting, or had not finished with the previous release.
 */
export type EarlierState = 'sound' | 'failed' | 'failing' | 'unproven';

/** What one process, or the place that it has left, contributes to a verdict. */
export interface Finding {
  readonly app: string;
  readonly instance: string;
  readonly state: 'failed' | 'pending' | 'working' | 'untested';
  readonly cause?: EvidenceCause | undefined;
  readonly reason?: string | undefined;
  readonly sources?: readonly string[] | undefined;
  /** Absent for a process that has started since. */
  readonly before?: EarlierState | undefined;
  /** The time since it has ended; absent while it runs. */
  readonly ageMs?: number | undefined;
}

export interface ProcessResult extends Finding {
  /**
   * `left`: its end says nothing against the release. `leaving` and `dead`: it was stopping, or had ended, before.
   * `lost`: it may have crashed with the release.
   */
  readonly presence: 'running' | 'left' | 'leaving' | 'dead' | 'lost';
}

type Judged = Pick<Finding, 'state' | 'cause' | 'reason' | 'sources'>;

/** A report returns after an outage, and under an alias when another process has overwritten it. */
const returnMs: Readonly<Record<ProcessEnd['kind'], number>> = {
  expired: 20_000,
  replaced: 3_000,
  crashed: 0,
  stopped: 0,
};

/** Undefined for an SDK that does not report the namespace. */
export function processResult(
  { first, isOlder, active, last, end }: LoggedProcess,
  document: StoredDocument,
  inForce: InForceByName,
  observedMs: number,
): ProcessResult | undefined {
  const name = formatRef(document);
  const judged = judgedOf(active, name, inForce);
  if (judged === undefined) return undefined;
  const known = {
    app: active.id.app,
    instance: active.id.instance,
    before: first && earlierState(first.row, document),
    ...judged,
  };
  if (end === undefined) return { ...known, presence: 'running' };
  const ended = { ...known, ageMs: observedMs - end.atMs };
  if (active.row.stopping === true) return { ...ended, before: 'unproven', presence: 'leaving' };
  // The last report can be the first one with a failure that began before the stop.
  const final = stateOfReport(last, inForce).taken.get(name);
  if (final !== undefined && hasFailedInUse(judgeInstance(final)))
    return { ...ended, ...judgedOf(last, name, inForce), presence: 'left' };
  const hasReceived = judged.cause !== 'not-received';
  if (end.isEarlier && !hasReceived) return { ...ended, presence: 'dead' };
  const startedEarlier = isOlder && hasStartupValues((first ?? active).row) && hasStartupValues(active.row);
  if (
    end.kind === 'stopped' ||
    judged.state === 'failed' ||
    startedEarlier ||
    wasTestingOther(active.row, judged)
  )
    return { ...ended, presence: 'left' };
  const state = ended.ageMs < returnMs[end.kind] ? 'pending' : 'failed';
  return {
    ...ended,
    state,
    cause: hasReceived || end.kind === 'crashed' ? 'crashed' : 'missing',
    presence: 'lost',
  };
}

/** Such a process has not applied a release that arrived after its start, so that release cannot have crashed it. */
function hasStartupValues({ starting, capabilities }: InstanceRow): boolean {
  return starting === true || capabilities?.includes(preloadCapability) === true;
}

function judgedOf(report: Report, name: string, inForce: InForceByName): Judged | undefined {
  const taken = stateOfReport(report, inForce).taken.get(name);
  if (taken === undefined) return undefined;
  const { state, cause } = judgeInstance(taken);
  if (state === 'unknown') return undefined;
  if (taken.trial !== undefined) return { state: 'untested', cause: 'gray' };
  if (state !== 'failed') return { state: cause === 'start' ? 'pending' : state, cause };
  const { error, errorOf = name, outcome } = taken;
  return {
    state,
    cause,
    reason: error ?? outcome?.reason,
    sources: error === undefined ? undefined : messageSources(report.row, errorOf),
  };
}

/** Its crash then belongs to a rollout, or to the release that it had not finished with. */
function wasTestingOther(row: InstanceRow, judged: Judged): boolean {
  return reportedDocuments(row).some(
    (each) =>
      each.running.gray !== undefined || (hasPassed(judged) && each.running.outcome?.state === 'in-progress'),
  );
}

function earlierState(row: InstanceRow, document: StoredDocument): EarlierState {
  const name = formatRef(document);
  const all = reportedDocuments(row).map((each) => ({ ...each, judged: judgeAsReported(row, each) }));
  const own = all.filter((each) => each.name === name);
  const previous = own.filter(
    ({ running }) => String(running.release) === document.previous && running.gray === undefined,
  );
  if (previous.some(({ judged }) => judged.state === 'failed')) return 'failed';
  if (isFailing(row.health) || all.some(({ judged }) => judged.state === 'failed')) return 'failing';
  // A handler or resource that is busy with another release holds this one up.
  if (all.some(({ judged }) => judged.cause === 'handler' || judged.cause === 'resource')) return 'unproven';
  const settled = previous.filter(({ judged, applied }) => hasPassed(judged) && applied.source !== 'pinned');
  return row.starting !== true && (document.previous === '0' || settled.length === own.length)
    ? 'sound'
    : 'unproven';
}
