import { type EvidenceCause, hasFailedInUse, hasPassed, judgeInstance } from '@conclave/center-api';
import { type InstanceRow, type PassedChecks, preloadCapability } from '@conclave/config-model';
import { messageSources } from '../../fleet/instance/report-messages.js';
import { stateOfReport } from '../../fleet/instance/report-states.js';
import { reportedDocuments, runsGray } from '../../fleet/instance/reported-releases.js';
import { type InForceByName, type Report } from '../../fleet/instance/taken-releases.js';
import { nameOf } from '../../fleet/processes/identity.js';
import { isRunning, mayReturn } from '../../fleet/processes/lifecycle.js';
import { type ReplayedProcess } from '../../fleet/processes/report-replay.js';
import { type VerdictRow } from '../../fleet/verdict/verdict-row.js';
import { orderedRules } from '../ordered-rules.js';

/**
 * A process at the release. `failed` with the previous release, or `failing` for another reason. `crashing`: it had
 * no failure, but may be in a crash loop. `unproven`: it was starting, or had not finished with the previous release.
 */
export type EarlierState = 'healthy' | 'failed' | 'failing' | 'crashing' | 'unproven';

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
   * `finished` and `left`: its end does not count against the release. `lost`: it has crashed with the release, or it is
   * silent and still `pending`.
   */
  readonly presence: 'running' | 'finished' | 'left' | 'crashed-earlier' | 'lost';
  readonly process: ReplayedProcess;
  readonly build: string | undefined;
  readonly isStarting: boolean;
  /** True when it runs a trial or a rollout, of any namespace. What happens to it then belongs to that. */
  readonly isCanary: boolean;
}

interface Circumstances extends Pick<VerdictRow, 'releasedAt' | 'observedMs' | 'silent'> {
  readonly inForce: InForceByName;
  /** True when there is no time left for a report to return. */
  readonly isOverdue: boolean;
}

type Judged = Pick<Finding, 'state' | 'cause' | 'reason' | 'sources' | 'checks' | 'isUnused'>;

/** A process that no longer runs. `result` is that of its last report before a stop. */
interface End extends Circumstances {
  readonly name: string;
  readonly process: ReplayedProcess;
  readonly result: Omit<ProcessResult, 'presence'>;
}

type EndResult = Partial<Judged> & Pick<ProcessResult, 'presence'>;

/** Whether the end of a process counts against the release. */
const endRules = orderedRules<End, EndResult>({
  'it was already stopping at the release': ({ process }) =>
    process.first?.row.stopping && { presence: 'left', state: 'untested', cause: 'stop' },
  'its last report has a failure that began before the stop': ({ process, name, inForce }) => {
    const final = stateOfReport(process.last, inForce).taken.get(name);
    const hasFailed = final !== undefined && hasFailedInUse(judgeInstance(final));
    return hasFailed && { presence: 'left', ...judgedOf(process.last, name, inForce) };
  },
  'it has finished its work': ({ process }) => process.state === 'finished' && { presence: 'finished' },
  'it has stopped cleanly': ({ process }) => process.state === 'stopped' && { presence: 'left' },
  'it had crashed before the release': (end) =>
    end.result.cause === 'not-received' && hadCrashedEarlier(end) && { presence: 'crashed-earlier' },
  'it had already failed with the release': ({ result }) => result.state === 'failed' && { presence: 'left' },
  'it was starting with the earlier values': (end) => wasStartingEarlier(end) && { presence: 'left' },
  'it was testing a trial, a rollout or another release': ({ process, result }) =>
    (result.isCanary || wasTestingOther(process.active.row, result)) && { presence: 'left' },
  'it is silent, and may return': (end) =>
    mayReturn(end.process, end.observedMs) && !end.isOverdue && lost(end, 'pending'),
  otherwise: (end) => lost(end, 'failed'),
});

/** Undefined if it is unknown what the process runs of the namespace. */
export function processResult(
  process: ReplayedProcess,
  name: string,
  at: Circumstances,
): ProcessResult | undefined {
  const { id, row } = process.active;
  const judged = judgedOf(process.active, name, at.inForce);
  if (judged === undefined) return undefined;
  const result = {
    app: id.app,
    instance: id.instance,
    process,
    build: row.build,
    isNew: !process.isAdopted,
    isStarting: hasStartupValues(row),
    isCanary: runsGray(row),
    ...judged,
  };
  if (isRunning(process.state)) return { ...result, presence: 'running' };
  // A process that has ended no longer waits for anything.
  const reason = result.state === 'failed' ? result.reason : undefined;
  return {
    ...result,
    reason,
    ageMs: at.observedMs - process.since,
    ...endRules({ ...at, name, process, result }),
  };
}

/** True for a running process whose report cannot show what it does with the namespace. */
export function isUnsupported(process: ReplayedProcess, name: string, inForce: InForceByName): boolean {
  return (
    isRunning(process.state) && stateOfReport(process.active, inForce).taken.get(name)?.state === 'unknown'
  );
}

function lost({ process, result }: End, state: Finding['state']): EndResult {
  const isMissing = result.cause === 'not-received' && process.state === 'silent';
  return { presence: 'lost', state, cause: isMissing ? 'missing' : 'crashed' };
}

/** It did not respond just before the release, had reported its crash by then, or its report went too soon afterwards. */
function hadCrashedEarlier({ process, releasedAt, silent = [] }: End): boolean {
  const { state, first, removal } = process;
  if (first && (first.row.crashed === true || silent.includes(nameOf(first.id)))) return true;
  return state === 'silent' && removal!.endedBy < releasedAt;
}

function wasStartingEarlier({ process: { first, identity }, result, releasedAt }: End): boolean {
  const wasStarting = first ? hasStartupValues(first.row) : (identity.startedAt ?? Infinity) < releasedAt;
  return wasStarting && result.isStarting;
}

/** Such a process has not applied a release that arrived after its start, so that release cannot have crashed it. */
export function hasStartupValues({ starting, capabilities }: InstanceRow): boolean {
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
    return {
      state: cause === 'start' ? 'pending' : state,
      cause,
      reason: outcome?.reason,
      checks: outcome?.checks,
      isUnused,
    };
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
