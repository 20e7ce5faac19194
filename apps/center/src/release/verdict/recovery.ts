import { type Verdict } from '@conclave/center-api';
import { workKindOf } from '@conclave/config-model';
import { type StoredFinding } from '../../fleet/verdict/stored-requests.js';
import { type VerdictRow } from '../../fleet/verdict/verdict-row.js';
import { affectedBy, newest } from '../evidence/periods.js';
import { rateOf, sumOfRatios } from '../evidence/rates.js';
import { type RequestWatch } from '../evidence/request-watch.js';
import { type Counted } from '../evidence/sampling.js';
import { allRoutes } from '../evidence/tally.js';
import { type Seen } from './observer.js';
import { failedWork } from './release-work.js';

type Recovery = NonNullable<Verdict['recovery']>;

export const recoveryMs = 30_000;
const windowsMs = [3_800, 10_000, recoveryMs];
/** A window needs so much work that this many failures would be expected with the release. */
const expectedFailures = 5;

/**
 * Whether the work that has failed a release succeeds again after its rollback.
 *
 * @param watch has counted only since the instances got the rollback.
 */
export function recoveryOf(row: VerdictRow, seen: Seen, watch: RequestWatch): Exclude<Recovery, 'pending'> {
  const results = failedWork(row).flatMap((finding) => [
    recoveryFrom(finding, seen.sample, watch),
    ...(isBehind(finding.app, seen) ? ['unknown'] : []),
  ]);
  return (['continues', 'unknown'] as const).find((result) => results.includes(result)) ?? 'ended';
}

/** An instance that has yet to apply the rollback may still fail, as when instances restart in turns. */
function isBehind(app: string, { results }: Seen): boolean {
  return results.some(
    (each) =>
      each.app === app && each.presence === 'running' && each.state === 'pending' && each.isNew !== true,
  );
}

function recoveryFrom(finding: StoredFinding, sample: readonly Counted[], watch: RequestWatch): Recovery {
  const { app, instance, route = allRoutes, canary, past } = finding;
  const ofApp = sample.filter((each) => each.app === app);
  const same = ofApp.filter((each) => each.instance === instance);
  const histories = (same.length > 0 ? same : ofApp).map((each) => watch.periodsOf(each));
  const needed = workKindOf(route) === 'probe' ? 1 : expectedFailures / rateOf(canary);
  const latest = windowsMs
    .map((ms) => sumOfRatios(histories.map((periods) => affectedBy(finding, newest(periods, ms, 1)))))
    .find(({ total }) => total >= needed);
  if (latest === undefined) return 'unknown';
  return rateOf(latest) <= rateOf(past) + (rateOf(canary) - rateOf(past)) / 4 ? 'ended' : 'continues';
}
