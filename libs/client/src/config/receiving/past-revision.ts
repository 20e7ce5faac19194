import { type RevisionBatch } from '../../watch/revision-batch.js';

/**
 * True for a batch that was already handled, because the rows had been read ahead of the watch. A resync may
 * have the revision that was already reached, when an earlier change was lost.
 */
export function isPast(
  { revision, cause }: Pick<RevisionBatch, 'revision' | 'cause'>,
  position: bigint,
): boolean {
  if (cause === 'store-replaced') return false;
  return cause === 'resync' ? revision < position : revision <= position;
}
