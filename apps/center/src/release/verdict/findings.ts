import { hasPassed } from '@conclave/center-api';
import { append } from '../../platform/namespace/link-graph.js';
import { type Finding, type ProcessResult } from './process-result.js';

/** If no new process has reported by then, a stop was a scale-down. */
const replacementMs = 15_000;

/** Decides which of a namespace's readers a verdict counts, and which it waits for. */
export function findingsOf(results: readonly ProcessResult[], ownApp: string): readonly Finding[] {
  const byApp = new Map<string, ProcessResult[]>();
  for (const result of results) append(byApp, result.app, result);
  const isDeserted = !results.some(isRunning);
  return [...byApp].flatMap(([app, all]) => {
    // The successors of processes that were already stopping matter only if the app has no others.
    const own = all.filter(({ presence }) => presence !== 'leaving');
    if (app === ownApp && !own.some(isOriginal)) return appFindings(all, false);
    // Another app's single process may be a script that has finished.
    const unexplained = own.filter(
      (each) => isOriginal(each) && each.presence === 'left' && !hasPassed(each),
    );
    return appFindings(own, app === ownApp || isDeserted || unexplained.length > 1);
  });
}

/**
 * A process that ran at the release and has left without a result leaves a vacancy. A new process is awaited only if
 * it fills one, but its result always counts.
 *
 * @param mustSurvive true when the release has not worked if the app has no process left.
 */
function appFindings(all: readonly ProcessResult[], mustSurvive: boolean): readonly Finding[] {
  const running = all.filter(isRunning);
  const vacancies = vacanciesOf(all, running);
  const earlier = new Map(all.filter(isOriginal).map(({ instance, before }) => [instance, before]));
  const newcomers = running
    .filter((each) => !isOriginal(each))
    .sort((a, b) => Number(a.state === 'pending') - Number(b.state === 'pending'))
    .filter(({ state }, at) => state !== 'pending' || at < vacancies.length);
  const isGone = running.length === 0 && mustSurvive;
  // A replacement that is stopped before it is up, as by a startup probe, is replaced in turn.
  const isRetrying = all.some(
    (each) => !isOriginal(each) && each.presence === 'left' && each.state === 'pending' && isRecent(each),
  );
  const unfilled = vacancies
    .slice(newcomers.length)
    .filter((each) => each.presence !== 'dead' && (isGone || isRetrying || isRecent(each)))
    .map((each): Finding => ({ ...each, state: 'pending', cause: isGone ? 'gone' : 'replacement' }));
  const vacant = new Set(vacancies);
  const ended = all.filter(
    (each) =>
      !isRunning(each) &&
      !vacant.has(each) &&
      (isOriginal(each) || each.state === 'failed' || each.presence === 'lost'),
  );
  const findings = [...running.filter(isOriginal), ...newcomers, ...unfilled, ...ended];
  // A process that restarts under its name keeps the problems that it had before the release. Under a new name, it
  // may belong to an older crash loop, unless it follows a sound one.
  const inherited = all.some((each) => !isRunning(each) && each.before === 'sound') ? 'sound' : 'unproven';
  return worstByName(findings).map((each) => ({
    ...each,
    before: each.before ?? earlier.get(each.instance) ?? inherited,
  }));
}

function vacanciesOf(
  all: readonly ProcessResult[],
  running: readonly ProcessResult[],
): readonly ProcessResult[] {
  const originals = all.filter(isOriginal);
  const passed = running.filter(hasPassed);
  // One that vanished before it reported the release may have crashed before that. If a peer has survived the release,
  // its replacement decides.
  const replaced = originals
    .filter(({ cause }) => cause === 'missing')
    .slice(0, passed.some(isOriginal) ? running.filter((each) => !isOriginal(each)).length : 0);
  // One that has passed keeps that result while its app still runs the release. Otherwise a long deployment would time out.
  const left = originals
    .filter(
      (each) =>
        each.presence === 'left' && (each.state === 'pending' || (hasPassed(each) && passed.length === 0)),
    )
    .sort((a, b) => (b.ageMs ?? 0) - (a.ageMs ?? 0));
  return [
    ...replaced,
    ...left,
    ...originals.filter(({ presence }) => presence === 'dead' || presence === 'leaving'),
  ];
}

/** An instance in a crash loop counts once. */
function worstByName(findings: readonly Finding[]): readonly Finding[] {
  const rankOf = ({ state }: Finding): number => ['pending', 'failed'].indexOf(state);
  const worst = new Map<string, Finding>();
  for (const finding of findings) {
    const known = worst.get(finding.instance);
    if (known === undefined || rankOf(finding) > rankOf(known)) worst.set(finding.instance, finding);
  }
  return [...worst.values()];
}

function isRecent({ ageMs = 0 }: ProcessResult): boolean {
  return ageMs < replacementMs;
}

function isRunning({ presence }: ProcessResult): boolean {
  return presence === 'running';
}

function isOriginal({ before }: ProcessResult): boolean {
  return before !== undefined;
}
