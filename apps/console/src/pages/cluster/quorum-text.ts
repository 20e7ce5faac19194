import { type ClusterProblem, type Quorum } from '@conclave/center-api';
import { type Say } from '../../texts/texts.js';

/** Quorum in words, and whether it is safe to stop a member. */
export function quorumText(
  { voters, reachable, required, hasLeader, outOfService = 0 }: Quorum,
  say: Say,
  problems: readonly ClusterProblem[] = [],
): { readonly tone: 'good' | 'warn' | 'bad'; readonly headline: string; readonly advice: string } {
  const members =
    outOfService === 0
      ? say('membersReachable', { reachable, count: voters })
      : say('membersInService', { serving: reachable - outOfService, voters });
  const describe = (state: string): string => members + say('comma') + state;
  if (!hasLeader) {
    const state = say(reachable < required ? 'noQuorum' : 'noLeader');
    return { tone: 'bad', headline: describe(state), advice: say('quorumNeeds', { required }) };
  }
  // Either the leader has just lost quorum, or it reaches members that this center does not.
  if (reachable < required)
    return { tone: 'warn', headline: describe(say('quorumUnknown')), advice: say('doNotRestart') };
  if (problems.some(({ kind }) => kind === 'all-damaged'))
    return { tone: 'bad', headline: describe(say('noneSound')), advice: say('restartRepairsNothing') };
  if (problems.some(({ kind }) => kind === 'damaged-data'))
    return { tone: 'warn', headline: describe(say('someDamaged')), advice: say('awaitRepair') };
  const spare = reachable - outOfService - required;
  if (spare > 0)
    return {
      tone: reachable - outOfService < voters ? 'warn' : 'good',
      headline: describe(say('mayFail', { spare })),
      advice: say('safeToRestart'),
    };
  return {
    tone: 'warn',
    headline: describe(say('noneMayFail')),
    advice: say(voters < 3 ? 'addMembers' : outOfService > 0 ? 'awaitService' : 'doNotRestart'),
  };
}
