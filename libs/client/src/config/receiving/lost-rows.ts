import { type StoredRow, type StoredRows } from './release-choice.js';

/**
 * The cached rows of a release that the store has lost get this revision, which an empty store has and no write gets. So
 * later starts know of the loss, and every release of the new store counts as newer.
 */
export const lostRevision = 1n;

export function lostRow(row: StoredRow): StoredRow {
  return { ...row, modRevision: lostRevision };
}

export function lostRows(rows: StoredRows): StoredRows {
  return new Map(rows.values().map((row) => [row.key, lostRow(row)]));
}
