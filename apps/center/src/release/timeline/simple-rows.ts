import { type ActivityEntry, type ApprovalRequest, type TimelineRow } from '@conclave/center-api';
import { rowId } from './row-ids.js';

export function requestRow(request: ApprovalRequest): TimelineRow {
  const { at } = request.requested;
  return { kind: 'request', id: rowId(at, `a-${request.id}`), at, request };
}

/**
 * Actions sort below the release of the same commit. An entry's ID ends randomly, so those of one millisecond are
 * numbered in the order of the log.
 *
 * @param entries newest first.
 */
export function actionRows(entries: readonly ActivityEntry[]): readonly TimelineRow[] {
  return entries.map((entry, position) => {
    const newer = entries.slice(0, position).filter(({ at }) => at === entry.at).length;
    return { kind: 'action', id: rowId(entry.at, `a${999 - newer}`), at: entry.at, entry };
  });
}
