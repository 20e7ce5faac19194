import { type ByteString } from '../backend/backend.js';
import { type DamageExtent } from '../mvcc/known-damage.js';

/** Bounds the memory of a scan. */
const listedMax = 1_000;

/** What one scan has found. Equal damage has equal texts on every member. They name no keys, because clients see them. */
export class Findings implements DamageExtent {
  readonly problems = new Set<string>();
  readonly misindexed = new Set<ByteString>();
  readonly unreadable = new Set<ByteString>();
  isIndexLost = false;
  historyUpTo = 0;

  get isEmpty(): boolean {
    return this.problems.size === 0;
  }

  add(problem: string): void {
    if (this.problems.size < listedMax) this.problems.add(problem);
  }

  addMisindexed(key: ByteString): void {
    if (this.misindexed.size < listedMax) this.misindexed.add(key);
    else this.isIndexLost = true;
  }

  addUnreadable(key: ByteString): void {
    if (this.unreadable.size < listedMax) this.unreadable.add(key);
  }
}

export function summarize(problems: Iterable<string>): string {
  const [first, ...others] = problems;
  return others.length === 0 ? first : `${first}, and ${others.length} more`;
}

export function messageOf(error: unknown): string {
  // The errors of LMDB are wrapped with a path and a remedy, which the caller adds itself.
  if (error instanceof Error && error.cause instanceof Error && 'code' in error.cause)
    return error.cause.message;
  return (error instanceof Error ? error.message : String(error)).replace(/\.$/, '');
}
