// Decides which instances were healthy before a release. Only those can roll it back.
import { defaultVerdictBakeMs, hasPassed, type Judgement } from '@conclave/center-api';
import { formatRef, type InstanceRow, isFailing } from '@conclave/config-model';
import { judgeAsReported, reportedDocuments } from '../../fleet/instance/reported-releases.js';
import { identityOf } from '../../fleet/processes/identity.js';
import { timeouts } from '../../fleet/processes/timeouts.js';
import { type EarlierDeath, type StoredDocument, type VerdictRow } from '../../fleet/verdict/verdict-row.js';
import { type Pasts } from '../evidence/past.js';
import { orderedRules } from '../ordered-rules.js';
import { type EarlierState, type ProcessResult } from './process-result.js';

/** One namespace of a release. */
interface Subject {
  readonly row: VerdictRow;
  readonly document: StoredDocument;
  readonly pasts: Pasts;
}

/** One namespace that a process reads, directly or as a base. */
interface Use extends Judgement {
  readonly isReleased: boolean;
  readonly isPrevious: boolean;
  readonly isPinned: boolean;
}

interface Original extends Subject {
  readonly result: ProcessResult;
  readonly crashes: readonly EarlierDeath[];
  /** Its report at the release. */
  readonly report: InstanceRow;
  readonly uses: readonly Use[];
}

/** For a process that had a report at the release. */
const originalRules = orderedRules<Original, EarlierState>({
  'it had failed with the previous release': ({ uses }) =>
    uses.some(({ isReleased, isPrevious, state }) => isReleased && isPrevious && state === 'failed') &&
    'failed',
  'its health check or any other release had failed': ({ report, uses }) =>
    (isFailing(report.health) || uses.some(({ state }) => state === 'failed')) && 'failing',
  'its work had begun to fail': ({ pasts, result }) => pasts.wasFailing(result) && 'failing',
  'its app was crashing': ({ crashes }) => isCrashing(crashes) && 'crashing',
  'it may be in a crash loop, because it started after a crash and less than a bake ago': (facts) => {
    const runMs = facts.row.releasedAt - (facts.report.startedAt ?? 0);
    const followsCrash = facts.crashes.some(({ ageMs }) => runMs < ageMs + timeouts.latestExpiryMs);
    return runMs < defaultVerdictBakeMs && followsCrash && 'crashing';
  },
  'a handler or resource was busy with another release': ({ uses }) =>
    uses.some(({ cause }) => cause === 'handler' || cause === 'resource') && 'unproven',
  'it was starting or stopping': ({ report }) => (report.starting ?? report.stopping) && 'unproven',
  'it had not passed with the previous release': ({ uses, document }) =>
    document.previous !== '0' && uses.some((use) => use.isReleased && !hasPassedPrevious(use)) && 'unproven',
  otherwise: () => 'healthy',
});

interface Newcomer {
  readonly result: ProcessResult;
  readonly crashes: readonly EarlierDeath[];
  /** By name: the states of the processes at the release. */
  readonly originals: ReadonlyMap<string, EarlierState>;
  readonly healthyBuilds: ReadonlySet<string | undefined>;
  /** True when a healthy process has ended, or the app runs only tasks. */
  readonly hasVacancy: boolean;
}

/** For a process that has started since the release. */
const newcomerRules = orderedRules<Newcomer, EarlierState>({
  'it has the state of its predecessor': ({ originals, result }) => originals.get(result.instance),
  'its app was crashing, or its predecessor had crashed': ({ crashes, result }) =>
    (isCrashing(crashes) || crashes.some(({ instance }) => instance === result.instance)) && 'crashing',
  'it may continue a crash loop under a new name': ({ crashes }) => crashes.length > 0 && 'unproven',
  'its build was healthy': ({ healthyBuilds, result }) => healthyBuilds.has(result.build) && 'healthy',
  // A default build ID is incomplete until the process is up.
  'it is starting in the place of a healthy process': ({ result, hasVacancy }) =>
    result.isStarting && hasVacancy && 'healthy',
  otherwise: () => 'unproven',
});

/** Adds to the results of one app how each instance was doing before the release. */
export function withEarlierStates(
  results: readonly ProcessResult[],
  subject: Subject,
): readonly ProcessResult[] {
  const tasks = (subject.row.taskBuilds ?? []).filter(({ app }) => app === results[0]?.app);
  const crashes = earlierCrashes(results, new Set(tasks.map(({ build }) => build)), subject);
  const adopted = results
    .filter(({ isNew }) => !isNew)
    .map((result) => {
      const report = result.process.first!.row;
      const uses = usesOf(report, subject.document);
      return { ...result, before: originalRules({ ...subject, result, crashes, report, uses }) };
    });
  const healthy = adopted.filter(({ before }) => before === 'healthy');
  const app = {
    crashes,
    originals: new Map(adopted.map(({ instance, before }) => [instance, before])),
    healthyBuilds: new Set([...healthy, ...tasks].map(({ build }) => build)),
    hasVacancy:
      adopted.length === 0 ? tasks.length > 0 : healthy.some(({ presence }) => presence !== 'running'),
  };
  const newcomers = results
    .filter(({ isNew }) => isNew)
    .map((result) => ({ ...result, before: newcomerRules({ ...app, result }) }));
  return [...adopted, ...newcomers];
}

/** As with this release, one crash is a coincidence if the previous release has outlasted a bake or a task. */
function earlierCrashes(
  results: readonly ProcessResult[],
  taskBuilds: ReadonlySet<string | undefined>,
  { row, document }: Subject,
): readonly EarlierDeath[] {
  const recorded = (row.earlierDeaths ?? []).filter(({ app }) => app === results[0]?.app);
  const seenLater = results
    .filter(({ presence }) => presence === 'crashed-earlier')
    .map(({ process, isStarting }) => ({ ...identityOf(process.active), ageMs: 0, wasUp: !isStarting }));
  const isCoincidence = ({ build, startedAt = Infinity, ageMs, wasUp }: EarlierDeath): boolean => {
    const lastedMs = row.releasedAt - ageMs - Math.max(startedAt, document.previousAt ?? Infinity);
    return (wasUp && lastedMs > defaultVerdictBakeMs + timeouts.latestExpiryMs) || taskBuilds.has(build);
  };
  const crashes = [...recorded, ...seenLater];
  return crashes.length === 1 && crashes.every(isCoincidence) ? [] : crashes;
}

/** After two crashes, the previous release may have doomed the remaining processes too, before they get a hotfix. */
function isCrashing(crashes: readonly EarlierDeath[]): boolean {
  const recent = crashes.filter(({ ageMs, wasUp }) => wasUp && ageMs < defaultVerdictBakeMs);
  return new Set(recent.map(({ instance }) => instance)).size > 1;
}

function usesOf(report: InstanceRow, document: StoredDocument): readonly Use[] {
  return reportedDocuments(report).map((each) => ({
    ...judgeAsReported(report, each),
    isReleased: each.name === formatRef(document),
    isPrevious: String(each.running.release) === document.previous && each.running.gray === undefined,
    isPinned: each.applied.source === 'pinned',
  }));
}

function hasPassedPrevious(use: Use): boolean {
  return use.isPrevious && !use.isPinned && (hasPassed(use) || use.cause === 'health-check');
}
