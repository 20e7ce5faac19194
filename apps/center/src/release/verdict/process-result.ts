import { type EvidenceCause, hasFailedInUse, hasPassed, judgeInstance } from '@conclave/center-api';
import { type InstanceRow, type PassedChecks, preloadCapability } from '@conclave/config-model';
import { messageSources } from '../../fleet/instance/report-messages.js';
import { stateOfReport } from '../../fleet/instance/report-states.js';
import { reportedDocuments } from '../../fleet/instance/reported-releases.js';
import { type InForceByName, type Report } from '../../fleet/instance/taken-releases.js';
import { type VerdictRow } from '../../fleet/verdict/verdict-row.js';
import { nameOf } from '../rollout/cohort.js';
import { type LoggedProcess, type ProcessEnd } from './process-log.js';

/**
 * A process at the release. `failed` with the previous release, or `failing` for another reason. `unproven`: it was
 * starting, or had not finished with the previous release.
 */
export type EarlierState = 'sound' | 'failed' | 'failing' | 'unproven';

/** What one process contributes to a verdict. */
export interface Finding {
  readonly app: string;
  readonly instance: string;
  readonly state: 'failed' | 'pending' | 'working' | 'untested';
  readonly cause?: EvidenceCause | undefined;
  readonly reason?: string | undefined;
  readonly sources?: readonly string[] | undefined;
  readonly checks?: PassedChecks | undefined;
  /** True when it has started since the release. */
  readonly isNew?: boolean;
  /** True when it uses none of the changed values before a restart. */
  readonly isUnused?: boolean;
  /** Set when its work has failed. It then stands for the instances that were not sampled too. */
  readonly isWork?: true;
  readonly before?: EarlierState | undefined;
  /** The time since it has ended; absent while it runs. */
  readonly ageMs?: number | undefined;
}

export interface ProcessResult extends Finding {
  /**
   * `finished` and `left`: its end says nothing against the release. `dead`: it had ended before. `lost`: it may have
   * crashed with the release.
   */
  readonly presence: 'running' | 'finished' | 'left' | 'dead' | 'lost';
  readonly process: LoggedProcess;
  readonly build: string | undefined;
  readonly isStarting: boolean;
  /** True when it runs a trial or a rollout, of any namespace. What happens to it then belongs to that. */
  readonly isCanary: boolean;
}

interface Circumstances extends Pick<VerdictRow, 'observedMs' | 'silent'> {
  readonly inForce: InForceByName;
  /** True when there is no time left for a report to return. */
  readonly isOverdue: boolean;
}

type Judged = Pick<Finding, 'state' | 'cause' | 'reason' | 'sources' | 'checks' | 'isUnused'>;

/** A report returns after an outage, and under an alias when another process has overwritten it. */
const returnMs: Readonly<Record<ProcessEnd['kind'], number>> = {
  expired: 20_000,
  replaced: 3_000,
  crashed: 0,
  stopped: 0,
};

/** Undefined for an SDK that does not report the namespace. */
export function processResult(
  process: LoggedProcess,
  name: string,
  { inForce, observedMs, silent, isOverdue }: Circumstances,
): ProcessResult | undefined {
  const { first, isOlder, active, last, end } = process;
  const judged = judgedOf(active, name, inForce);
  if (judged === undefined) return undefined;
  const known = {
    app: active.id.app,
    instance: active.id.instance,
    process,
    build: active.row.build,
    isNew: first === undefined,
    isStarting: hasStartupValues(active.row),
    isCanary: reportedDocuments(active.row).some(({ running }) => running.gray !== undefined),
    ...judged,
  };
  if (end === undefined) return { ...known, presence: 'running' };
  const ended = { ...known, ageMs: observedMs - end.atMs };
  if (first?.row.stopping === true) return { ...ended, state: 'untested', cause: 'stop', presence: 'left' };
  // The last report can be the first one with a failure that began before the stop.
  const final = stateOfReport(last, inForce).taken.get(name);
  if (final !== undefined && hasFailedInUse(judgeInstance(final)))
    return { ...ended, ...judgedOf(last, name, inForce), presence: 'left' };
  const hasReceived = judged.cause !== 'not-received';
  if (end.kind === 'stopped') return { ...ended, presence: last.row.finished === true ? 'finished' : 'left' };
  const wasSilent = first !== undefined && silent?.includes(nameOf(first.id)) === true;
  if ((end.isEarlier || wasSilent) && !hasReceived) return { ...ended, presence: 'dead' };
  const startedEarlier = isOlder && hasStartupValues((first ?? active).row) && known.isStarting;
  if (judged.state === 'failed' || startedEarlier || known.isCanary || wasTestingOther(active.row, judged))
    return { ...ended, presence: 'left' };
  const state = ended.ageMs < returnMs[end.kind] && !isOverdue ? 'pending' : 'failed';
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
  const { error, errorOf = name, outcome } = taken;
  const isUnused = cause === 'unused' || (cause === 'restart-needed' && outcome?.hasLiveChanges !== true);
  if (state !== 'failed')
    return { state: cause === 'start' ? 'pending' : state, cause, checks: outcome?.checks, isUnused };
  return {
    state,
    cause,
    reason: error ?? outcome?.reason,
    sources: error === undefined ? undefined : messageSources(report.row, errorOf),
  };
}

/** Its crash then belongs to the release that it had not finished with. */
function wasTestingOther(row: InstanceRow, judged: Judged): boolean {
  return (
    hasPassed(judged) &&
    reportedDocuments(row).some(({ running }) => running.outcome?.state === 'in-progress')
  );
}
