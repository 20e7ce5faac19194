import { hasPassed } from '@conclave/center-api';
import { isFailing } from '@conclave/config-model';
import { type VerdictRow } from '../../fleet/verdict/verdict-row.js';
import { countedOf } from '../evidence/sampling.js';
import { type Probed } from '../evidence/signs-of-life.js';
import { isOwn } from './findings.js';
import { type ProcessResult } from './process-result.js';

/** One app's survival says nothing about another's, so each is probed. */
const probedPerApp = 3;
const probedAppsMax = 25;

/** The instances to probe after a bake. Those of the release's own apps come first, and among them those that have exercised it. */
export function witnessesOf(row: VerdictRow, results: readonly ProcessResult[]): readonly Probed[] {
  const rankOf = (each: ProcessResult): number =>
    2 * Number(!isOwn(row, each)) + Number(each.state !== 'working');
  const reports = results
    .filter((each) => each.presence === 'running' && hasPassed(each))
    .sort((a, b) => rankOf(a) - rankOf(b))
    .map(({ process }) => process.last)
    .filter((report) => !isFailing(report.row.health));
  const probed = [...new Set(reports)].map(countedOf).filter(({ takesProbes }) => takesProbes);
  const byApp = Map.groupBy(probed, ({ app }) => app);
  return [...byApp.values()].slice(0, probedAppsMax).flatMap((own) => own.slice(0, probedPerApp));
}
