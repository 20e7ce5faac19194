import { requestComparisonText, type WorkFinding } from '@conclave/center-api';
import { requestOutcomes, requestsCapability } from '@conclave/config-model';
import { buildOf, nameOf, processOf } from '../../fleet/processes/identity.js';
import { type StoredFinding } from '../../fleet/verdict/stored-requests.js';
import { type VerdictRow } from '../../fleet/verdict/verdict-row.js';
import { Pasts, probesMin } from '../evidence/past.js';
import { affectedBy, durationOf, failuresOf, type Period } from '../evidence/periods.js';
import { rateOf } from '../evidence/rates.js';
import { type RequestWatch } from '../evidence/request-watch.js';
import { exercisedFrom } from '../evidence/requests-view.js';
import { acrossBuilds, type Change, type Counted, countedOf } from '../evidence/sampling.js';
import { isHarmful, severityOf } from '../evidence/severity.js';
import { servedIn } from '../evidence/tally.js';
import { isOwn, wasFailing } from './findings.js';
import { type Finding, type ProcessResult } from './process-result.js';

export function workEffect(
  { expectErrors, mayBeIntended }: VerdictRow,
  finding: StoredFinding,
): WorkFinding['effect'] {
  if (expectErrors !== undefined) return 'expected';
  if (severityOf(finding) === 'warning') return finding.doubt ?? 'warns';
  return isHarmful(finding) || mayBeIntended === true ? 'fails' : 'warns';
}

/** The findings that fail a release at once, and can roll it back. */
export function failedWork({ requests, expectErrors }: VerdictRow): readonly StoredFinding[] {
  return expectErrors === undefined ? (requests?.findings ?? []).filter(isHarmful) : [];
}

/** True when a signal that can be intended will fail the release at the end of its bake. */
export function hasWorseWork({ requests, expectErrors }: VerdictRow): boolean {
  return (
    expectErrors === undefined &&
    (requests?.findings ?? []).some((each) => severityOf(each) === 'may-be-intended')
  );
}

/** The running instances that use the release and count their work. Those that have a past come first. */
export function sampleOf(row: VerdictRow, results: readonly ProcessResult[]): readonly Counted[] {
  const pasts = new Pasts(row.requests?.pasts);
  const using = [...new Map(results.filter(isCounting).map((each) => [each.process, each])).values()];
  const healthyBuilds = new Set(using.filter((each) => !wasFailing(each)).map(buildOf));
  const ranked = using
    .filter((each) => !wasFailing(each) || !healthyBuilds.has(buildOf(each)))
    .map((each) => {
      const isNew = each.isNew === true || each.process.first?.row.starting === true;
      const rank = 3 * Number(!isOwn(row, each)) + (pasts.has(each) ? 0 : isNew ? 1 : 2);
      return {
        rank,
        hasPast: isNew || pasts.has(each),
        ...countedOf(each.process.last),
        isNew,
        // A crash loop does not explain failed work.
        wasFailing: wasFailing(each) && each.before !== 'crashing',
      };
    });
  const buildsWithPast = new Set(ranked.filter(({ hasPast }) => hasPast).map(buildOf));
  return acrossBuilds(
    ranked
      .filter((each) => each.hasPast || !buildsWithPast.has(buildOf(each)))
      .sort((a, b) => a.rank - b.rank),
  );
}

function isCounting({ presence, state, cause, isUnused, isCanary, process }: ProcessResult): boolean {
  const hasValues = state === 'pending' ? cause === 'health-check' : cause !== 'rejected';
  const counts = process.last.row.capabilities?.includes(requestsCapability) === true;
  return presence === 'running' && hasValues && counts && isUnused !== true && !isCanary;
}

export function changeOf(
  { env, releasedAt, requests }: VerdictRow,
  sample: readonly Counted[],
  isBaked: boolean,
): Change {
  return {
    env,
    sample: [...Map.groupBy(sample, buildOf).values()].map((canaries) => ({
      app: canaries[0]!.app,
      canaries,
      others: [],
    })),
    processes: new Set(sample.map(processOf)),
    stored: requests,
    beganAt: releasedAt,
    stepBeganAt: releasedAt,
    isBaked,
  };
}

/** Adds what their work has shown to the findings of one namespace. A suspected crash loop prevents only the rollback. */
export function withWork(
  findings: readonly Finding[],
  row: VerdictRow,
  { results, sample }: { readonly results: readonly ProcessResult[]; readonly sample: readonly Counted[] },
  watch: RequestWatch,
): readonly Finding[] {
  const crashing = new Set(results.filter(({ before }) => before === 'crashing').map(nameOf));
  const failed = failedWork(row)
    .filter(({ app }) => findings.some((each) => each.app === app))
    .flatMap((finding) => failedInstances(finding, sample, watch))
    .map((each): Finding => ({ ...each, before: crashing.has(nameOf(each)) ? 'crashing' : 'healthy' }));
  const failedNames = new Set(failed.map(nameOf));
  const hasServed = (instance: Counted): boolean =>
    successesOf(row, instance.app) >= exercisedFrom &&
    watch.periodsOf(instance).some(({ canary }) => servedIn(canary)[requestOutcomes.ok]! > 0);
  const serving = new Set(sample.filter(hasServed).map(nameOf));
  const pasts = new Pasts(row.requests?.pasts);
  const unready = new Set(
    sample.filter((each) => hasMissedProbes(watch.periodsOf(each), pasts.probesPerMs(each))).map(nameOf),
  );
  const others = findings
    .filter((each) => failedNames.size === 0 || !failedNames.has(nameOf(each)))
    .map((each): Finding => {
      if (serving.has(nameOf(each)))
        return each.cause === 'unchecked' ? { ...each, state: 'working', cause: undefined } : each;
      const isUnready = each.state === 'working' && unready.has(nameOf(each));
      return isUnready ? { ...each, state: 'untested', cause: 'start', checks: undefined } : each;
    });
  return [...failed, ...others];
}

/** A process counts its probes from their first pass, so one that never becomes ready has none at all. */
function hasMissedProbes(periods: readonly Period[], probesPerMs: number): boolean {
  return probesPerMs * durationOf(periods) >= probesMin && failuresOf(periods, 'canary', 'probe').total === 0;
}

/** The first finding decides, so it also stands for the instances that have the same failures. */
function failedInstances(
  finding: StoredFinding,
  sample: readonly Counted[],
  watch: RequestWatch,
): readonly Finding[] {
  const { app, signal, canary } = finding;
  const names = sample
    .filter(
      (each) => each.app === app && rateOf(affectedBy(finding, watch.periodsOf(each))) >= rateOf(canary) / 2,
    )
    .map(({ instance }) => instance);
  const reason = requestComparisonText(signal, finding, 'with the release');
  return (names.length > 0 ? names : [finding.instance]).map((instance) => ({
    app,
    instance,
    state: 'failed',
    reason,
    isWork: true,
  }));
}

function successesOf({ requests }: VerdictRow, app: string): number {
  const points = requests?.apps?.find((each) => each.app === app)?.points ?? [];
  return points.reduce((sum, { canaries }) => sum + canaries[requestOutcomes.ok]!, 0);
}
