import { type KeyRange, type Version } from '../model/history.js';
import { type CommittedLog } from './committed-log.js';

export const allKeys: KeyRange = { from: '', to: undefined };

export type LeasedKey = Pick<Version, 'key' | 'create' | 'lease'>;

/** True when the store has this key, with the same create revision, after an entry of the log. */
export function exists(log: CommittedLog, { key, create }: LeasedKey, index: number = log.last): boolean {
  return log.model.history.at(key, log.entries[index].answer.revision)?.create === create;
}

/** True when a request has deleted the key before its lease ended. */
export function wasDeleted(log: CommittedLog, row: LeasedKey): boolean {
  const [{ revokedAt }] = log.leases.get(row.lease)!;
  return !exists(log, row, Math.min(log.last, revokedAt - 1));
}
