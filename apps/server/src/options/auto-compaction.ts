import { parseDuration } from '@conclave/config-model';

/** When the history is compacted automatically. */
export type AutoCompactionSetting =
  | { readonly mode: 'off' }
  /** Keeps all history until the store is nearly full. */
  | { readonly mode: 'when-full' }
  /** Keeps all history that is younger than this. */
  | { readonly mode: 'periodic'; readonly retentionMs: number }
  /** Keeps this number of the newest revisions. */
  | { readonly mode: 'revision'; readonly retentionRevisions: number };

const hourMs = 3_600_000;

/**
 * Reads `auto-compaction-retention` according to its mode. In periodic mode a plain number means hours, as in
 * etcd.
 *
 * @returns the setting, or a sentence that says what is wrong.
 */
export function parseAutoCompaction(
  mode: 'periodic' | 'revision',
  text: string,
): AutoCompactionSetting | string {
  if (text === '') return { mode: 'when-full' };
  const isNumber = /^\d{1,15}$/.test(text);
  if (mode === 'revision') {
    if (!isNumber) return 'must be a non-negative integer in revision mode';
    return Number(text) === 0 ? { mode: 'off' } : { mode: 'revision', retentionRevisions: Number(text) };
  }
  const retentionMs = isNumber ? Number(text) * hourMs : parseDuration(text);
  if (retentionMs === undefined)
    return 'must be a duration such as 30m, or an integer number of hours, in periodic mode';
  if (retentionMs === 0) return { mode: 'off' };
  if (retentionMs < 1_000) return 'must be 0 or at least 1s in periodic mode';
  if (retentionMs > Number.MAX_SAFE_INTEGER) return 'the retention period is too long';
  return { mode: 'periodic', retentionMs };
}
