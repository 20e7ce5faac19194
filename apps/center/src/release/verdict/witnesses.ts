import { hasPassed } from '@conclave/center-api';
import { isFailing } from '@conclave/config-model';
import { type VerdictRow } from '../../fleet/verdict/verdict-row.js';
import { append } from '../../platform/namespace/link-graph.js';
import { type Probed, type SignsOfLife } from '../rollout/signs-of-life.js';
import { isOwn } from './decision.js';
import { countedOf } from './process-log.js';
import { type ProcessResult } from './process-result.js';

/** One app's survival says nothing about another's, so each is probed. */
const probedPerApp = 3;
const probedAppsMax = 25;

/** Proves that instances have outlived a bake. The report of a dead process stays for up to 15 s, so they must respond. */
export class Witnesses {
  private attempt: { readonly result: Promise<boolean>; isSettled: boolean } | undefined;

  constructor(
    private readonly signs: SignsOfLife,
    private readonly signal: AbortSignal,
  ) {}

  reset(): void {
    this.attempt = undefined;
  }

  /** Call it before you read the reports, which are part of the proof. @throws the error of a failed probe (rejects). */
  async isConfirmed(): Promise<boolean> {
    const { attempt } = this;
    if (attempt?.isSettled !== true) return false;
    this.attempt = undefined;
    const isConfirmed = await attempt.result;
    if (isConfirmed) this.attempt = attempt;
    return isConfirmed;
  }

  /** Begins a probe, unless one runs. @returns false if no instance can be probed. */
  probe(row: VerdictRow, results: readonly ProcessResult[]): boolean {
    if (this.attempt !== undefined) return true;
    const probed = witnessesOf(row, results);
    if (probed.length === 0) return false;
    const attempt = { result: this.signs.confirm(row.env, probed, this.signal), isSettled: false };
    this.attempt = attempt;
    void Promise.allSettled([attempt.result]).then(() => (attempt.isSettled = true));
    return true;
  }
}

/** The instances of the release's own apps come first, and among them those that have exercised it. */
function witnessesOf(row: VerdictRow, results: readonly ProcessResult[]): readonly Probed[] {
  const rankOf = (each: ProcessResult): number =>
    2 * Number(!isOwn(row, each)) + Number(each.state !== 'working');
  const reports = results
    .filter((each) => each.presence === 'running' && hasPassed(each))
    .sort((a, b) => rankOf(a) - rankOf(b))
    .map(({ process }) => process.last)
    .filter((report) => !isFailing(report.row.health));
  const byApp = new Map<string, Probed[]>();
  for (const each of [...new Set(reports)].map(countedOf))
    if (each.takesProbes) append(byApp, each.app, each);
  return [...byApp.values()].slice(0, probedAppsMax).flatMap((own) => own.slice(0, probedPerApp));
}
