import { hasPassed } from '@conclave/center-api';
import { type VerdictRow } from '../../fleet/verdict/verdict-row.js';
import { type Finding, type ProcessResult } from './process-result.js';

/** In the order of a row's documents; undefined for one that another release has replaced. */
export type Findings = readonly (readonly Finding[] | undefined)[];

/** Decides which of a namespace's readers a verdict counts. @param apps the results, grouped by app. */
export function findingsOf(apps: readonly (readonly ProcessResult[])[]): readonly Finding[] {
  const crashes = apps.flat().filter(isCrash);
  const ofHealthy = crashes.filter(({ before }) => before === 'healthy');
  return apps.flatMap((all) => {
    // One crash can be a coincidence, if another process shows that the release can be survived.
    const isTolerated = (crash: ProcessResult): boolean =>
      (crash.before === 'healthy' ? ofHealthy : crashes).length === 1 &&
      all.some((each) => survives(each, crash));
    const findings = counted(all).map((each): Finding =>
      isCrash(each) && isTolerated(each) ? { ...each, state: 'untested' } : each,
    );
    return worstByName(findings);
  });
}

/** A process that has stopped is not awaited. Nor is a new one, unless its app has no other that runs the release. */
function counted(all: readonly ProcessResult[]): readonly ProcessResult[] {
  const readers = all.filter(({ presence }) => presence !== 'crashed-earlier');
  const hasRunning = readers.some((each) => each.presence === 'running' && hasPassed(each));
  const findings = readers.filter(({ presence, state, isNew }) => {
    if (presence === 'lost' || state === 'failed') return true;
    if (presence === 'running') return state !== 'pending' || !isNew || !hasRunning;
    // A liveness probe's kill looks like a stop, so a success needs a process that has lasted.
    return state === 'working' && !isNew && (hasRunning || presence === 'finished');
  });
  if (findings.length > 0) return findings;
  return readers.slice(0, 1).map((stopped) => ({ ...stopped, state: 'untested', cause: 'stop' }));
}

function isCrash({ presence, state }: ProcessResult): boolean {
  return presence === 'lost' && state === 'failed';
}

/** A default build ID is incomplete until the process is up. */
function survives(result: ProcessResult, crash: ProcessResult): boolean {
  const isAlive = result.presence === 'running' || (result.presence === 'finished' && hasPassed(result));
  return isAlive && (result.build === crash.build || result.isStarting || crash.isStarting);
}

/** An instance counts once, except that a tolerated crash is shown next to its successor. */
function worstByName(findings: readonly Finding[]): readonly Finding[] {
  const rankOf = ({ state }: Finding): number => ['working', 'pending', 'failed'].indexOf(state);
  const worst = new Map<string, Finding>();
  for (const finding of findings.filter((each) => !isToleratedCrash(each))) {
    const known = worst.get(finding.instance);
    if (known === undefined || rankOf(finding) > rankOf(known)) worst.set(finding.instance, finding);
  }
  return [...worst.values(), ...findings.filter(isToleratedCrash)];
}

export function hasCrashed({ cause }: Pick<Finding, 'cause'>): boolean {
  return cause === 'crashed' || cause === 'missing';
}

export function isToleratedCrash(finding: Finding): boolean {
  return finding.state === 'untested' && hasCrashed(finding);
}

export function wasFailing({ before }: Finding): boolean {
  return before === 'failed' || before === 'failing' || before === 'crashing';
}

export function isOwn({ documents }: VerdictRow, finding: Finding): boolean {
  return documents.some(({ app }) => app === finding.app);
}

export function flat(findings: Findings): readonly Finding[] {
  return findings.flatMap((each) => each ?? []);
}
