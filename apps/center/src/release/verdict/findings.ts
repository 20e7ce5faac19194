import { hasPassed } from '@conclave/center-api';
import { type Finding, type ProcessResult } from './process-result.js';

/** Decides which of a namespace's readers a verdict counts. @param apps the results, grouped by app. */
export function findingsOf(apps: readonly (readonly ProcessResult[])[]): readonly Finding[] {
  const deaths = apps.flat().filter(isDeath);
  const soundDeaths = deaths.filter(({ before }) => before === 'sound');
  return apps.flatMap((all) => {
    // One death can be a coincidence, if another process shows that the release can be survived.
    const isTolerated = (death: ProcessResult): boolean =>
      (death.before === 'sound' ? soundDeaths : deaths).length === 1 &&
      all.some((each) => survives(each, death));
    const findings = counted(all).map((each): Finding =>
      isDeath(each) && isTolerated(each) ? { ...each, state: 'untested' } : each,
    );
    return worstByName(findings);
  });
}

/** A process that has stopped is not awaited. Nor is a new one, unless its app has no other that runs the release. */
function counted(all: readonly ProcessResult[]): readonly ProcessResult[] {
  const hasRunning = all.some((each) => each.presence === 'running' && hasPassed(each));
  const findings = all.filter(({ presence, state, isNew }) => {
    if (presence === 'dead') return false;
    if (presence === 'lost' || state === 'failed') return true;
    if (presence === 'running') return state !== 'pending' || !isNew || !hasRunning;
    // A liveness probe's kill looks like a stop, so a success needs a process that has lasted.
    return state === 'working' && !isNew && (hasRunning || presence === 'finished');
  });
  const stopped = all.find(({ presence }) => presence !== 'dead');
  return findings.length > 0 || stopped === undefined
    ? findings
    : [{ ...stopped, state: 'untested', cause: 'stop' }];
}

function isDeath({ presence, state }: ProcessResult): boolean {
  return presence === 'lost' && state === 'failed';
}

/** A default build ID is incomplete until the process is up. */
function survives(result: ProcessResult, death: ProcessResult): boolean {
  const isAlive = result.presence === 'running' || (result.presence === 'finished' && hasPassed(result));
  return isAlive && (result.build === death.build || result.isStarting || death.isStarting);
}

/** An instance counts once, except that a tolerated death is shown next to its successor. */
function worstByName(findings: readonly Finding[]): readonly Finding[] {
  const rankOf = ({ state }: Finding): number => ['working', 'pending', 'failed'].indexOf(state);
  const worst = new Map<string, Finding>();
  for (const finding of findings.filter((each) => !isToleratedDeath(each))) {
    const known = worst.get(finding.instance);
    if (known === undefined || rankOf(finding) > rankOf(known)) worst.set(finding.instance, finding);
  }
  return [...worst.values(), ...findings.filter(isToleratedDeath)];
}

export function hasDied({ cause }: Pick<Finding, 'cause'>): boolean {
  return cause === 'crashed' || cause === 'missing';
}

export function isToleratedDeath(finding: Finding): boolean {
  return finding.state === 'untested' && hasDied(finding);
}
