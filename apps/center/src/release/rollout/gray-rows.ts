import {
  bytesOf,
  type DocumentHead,
  encodeGray,
  type GrayRow,
  requestBytesMax,
  rolloutRulePrefix,
  type Row,
} from '@conclave/config-model';
import { activeKey, type Canary, encodeRollout, grayKeysOf, type RolloutRow } from './rollout-row.js';

/** Just below a trial's, so that a trial on a canary still takes effect. */
const rolloutPriority = Number.MAX_SAFE_INTEGER - 1;

/** The ids in the gray rules of a cohort. */
export function idsOf(cohort: readonly Canary[]): readonly string[] {
  return [...new Set(cohort.map(({ instance }) => instance))].sort();
}

/** Equal for cohorts that have the same gray rows and shards. */
export function addressesOf(cohort: readonly Canary[]): string {
  const addresses = cohort.map(({ app, instance, readsShards }) =>
    JSON.stringify([instance, readsShards && app]),
  );
  return [...new Set(addresses)].sort().join();
}

/** A rollout's row and the gray releases that send its documents to its cohort. They are written together. */
export function rowsOf(
  row: RolloutRow,
  heads: readonly DocumentHead[],
  { match, cohort }: Pick<GrayRow, 'match' | 'cohort'> = { match: { instances: idsOf(row.progress.cohort) } },
): readonly Row[] {
  // `trial` is the rule's name without the prefix that all trials have.
  const rule = {
    priority: rolloutPriority,
    match,
    cohort,
    trial: rolloutRulePrefix.replace('trial:', '') + row.id,
  };
  return [
    { key: activeKey(row), value: encodeRollout(row) },
    ...grayKeysOf(row).map((key, at) => ({ key, value: encodeGray({ ...heads[at]!, ...rule }) })),
  ];
}

/** The rest of a request is for comparisons and audit entries. */
export const transactionBytesMax = Math.floor(requestBytesMax * 0.95);

export function fitsTransaction(rows: readonly Row[]): boolean {
  return bytesOf(rows) <= transactionBytesMax;
}
