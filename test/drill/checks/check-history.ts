import { type History } from '../history.js';
import { checkDirectReleases } from './direct-releases.js';
import { checkExclusion } from './exclusion.js';
import { checkExits } from './exits.js';
import { type Finding } from './finding.js';
import { checkMissedRuns, checkRoles, checkRuns } from './jobs.js';
import { checkReleases } from './releases.js';
import { checkRequests } from './requests.js';
import { checkDatabaseOutages, checkRollouts } from './rollouts.js';

const checks = [
  checkRequests,
  checkReleases,
  checkRollouts,
  checkDirectReleases,
  checkDatabaseOutages,
  checkExits,
  checkExclusion,
  checkRuns,
  checkMissedRuns,
  checkRoles,
];

/** @param history of a run in which every pod has exited. */
export function checkHistory(history: History): Finding[] {
  return checks.flatMap((check) => [...check(history)]);
}
