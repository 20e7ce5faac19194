import { type LeaderInfo } from './election.js';

/** Keys and revisions repeat in a replaced store, so they alone do not identify a leader. */
export function isSameLeader(a: LeaderInfo | null, b: LeaderInfo | null): boolean {
  return (['term', 'revision', 'key', 'text'] as const).every((field) => a?.[field] === b?.[field]);
}
