import { defaultVerdictBakeMs, hasPassed } from '@conclave/center-api';
import { formatRef, type InstanceRow, isFailing } from '@conclave/config-model';
import { judgeAsReported, reportedDocuments } from '../../fleet/instance/reported-releases.js';
import { type EarlierDeath, type StoredDocument, type VerdictRow } from '../../fleet/verdict/verdict-row.js';
import { type Pasts } from '../rollout/requests/past.js';
import { type EarlierState, type ProcessResult } from './process-result.js';

/** A killed process is seen to have died at most this much later. */
const deathDelayMs = 17_000;

/** Adds to the results of one app whether each instance was sound before the release. Only those can roll it back. */
export function withSoundness(
  results: readonly ProcessResult[],
  row: VerdictRow,
  document: StoredDocument,
  pasts: Pasts,
): readonly ProcessResult[] {
  const tasks = (row.taskBuilds ?? []).filter(({ app }) => app === results[0]?.app);
  const earlier = [
    ...(row.earlierDeaths ?? []).filter(({ app }) => app === results[0]?.app),
    ...results
      .filter(({ presence }) => presence === 'dead')
      .map(({ app, instance, isStarting, build, process }) => ({
        app,
        instance,
        ageMs: 0,
        wasUp: !isStarting,
        build,
        startedAt: process.last.row.startedAt,
      })),
  ];
  const wasSurvivable = ({ build, startedAt = Infinity, ageMs, wasUp }: EarlierDeath): boolean => {
    const lastedMs = row.releasedAt - ageMs - Math.max(startedAt, document.previousAt ?? Infinity);
    return (
      (wasUp && lastedMs > defaultVerdictBakeMs + deathDelayMs) || tasks.some((task) => task.build === build)
    );
  };
  // As with this release, one death is a coincidence if the previous release has outlasted a bake or a task.
  const deaths = earlier.length === 1 && earlier.every(wasSurvivable) ? [] : earlier;
  const isCrashing = isCrashingApp(deaths);
  const originals = results.flatMap((result): ProcessResult | [] => {
    const { first } = result.process;
    if (first === undefined) return [];
    const reported = reportedState(first.row, document);
    const wasFailing =
      isCrashing || pasts.wasFailing(result) || followsDeath(first.row, row.releasedAt, deaths);
    return { ...result, before: wasFailing && reported !== 'failed' ? 'failing' : reported };
  });
  const byName = new Map(originals.map(({ instance, before }) => [instance, before]));
  const sound = originals.filter(({ before }) => before === 'sound');
  const soundBuilds = new Set([...sound, ...tasks].map(({ build }) => build));
  const hasVacancy =
    originals.length === 0 ? tasks.length > 0 : sound.some(({ presence }) => presence !== 'running');
  const inheritedBy = ({ instance, build, isStarting }: ProcessResult): EarlierState => {
    if (isCrashing || deaths.some((death) => death.instance === instance)) return 'failing';
    // Under a new name, it may belong to an older crash loop.
    if (deaths.length > 0) return 'unproven';
    // A default build ID is incomplete until the process is up.
    return soundBuilds.has(build) || (isStarting && hasVacancy) ? 'sound' : 'unproven';
  };
  const newcomers = results
    .filter(({ process }) => process.first === undefined)
    .map((result) => ({ ...result, before: byName.get(result.instance) ?? inheritedBy(result) }));
  return [...originals, ...newcomers];
}

/** The previous release may have doomed the remaining processes too, before they get a hotfix. */
function isCrashingApp(deaths: readonly EarlierDeath[]): boolean {
  const recent = deaths.filter(({ ageMs, wasUp }) => wasUp && ageMs < defaultVerdictBakeMs);
  return new Set(recent.map(({ instance }) => instance)).size > 1;
}

/** A process that has started after a death may be in a crash loop, until it has run for as long as a bake. */
function followsDeath(
  { startedAt = 0 }: InstanceRow,
  releasedAt: number,
  deaths: readonly EarlierDeath[],
): boolean {
  const runMs = releasedAt - startedAt;
  return runMs < defaultVerdictBakeMs && deaths.some(({ ageMs }) => runMs < ageMs + deathDelayMs);
}

function reportedState(row: InstanceRow, document: StoredDocument): EarlierState {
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
  const settled = previous.filter(
    ({ judged, applied }) =>
      (hasPassed(judged) || judged.cause === 'health-check') && applied.source !== 'pinned',
  );
  const isUp = row.starting !== true && row.stopping !== true;
  return isUp && (document.previous === '0' || settled.length === own.length) ? 'sound' : 'unproven';
}
