import { attemptsOf, decisionsOf, type EarlierRejection } from '@conclave/center-api';
import { type ConclaveClient } from '@conclave/client';
import { includesRef } from '../../platform/namespace/dependents.js';
import { type DocumentToRelease } from '../publishing/release-request.js';
import { decodeRequest, requestIds, requestKey, type RequestRow } from './request-row.js';

/** Bounds the size of a request's row. */
const earlierAttemptsMax = 20;

/** The history for a request's next attempt. */
export function historyOf(previous: RequestRow | undefined): Pick<RequestRow, 'earlierAttempts'> {
  return previous === undefined ? {} : { earlierAttempts: attemptsOf(previous).slice(-earlierAttemptsMax) };
}

/** Moves the latest decision into the history. Call it before the state changes. */
export function withoutDecision(row: RequestRow): RequestRow {
  return row.decided === undefined ? row : { ...row, decided: undefined, earlierDecisions: decisionsOf(row) };
}

/**
 * Finds the rejections of these documents, or of some of them, oldest first. A request has no copy of its documents,
 * so they are the same if they hash to its ID under its own terms.
 */
export async function rejectionsOf(
  { kv }: Pick<ConclaveClient, 'kv'>,
  env: string,
  documents: readonly DocumentToRelease[],
  now: number,
): Promise<readonly EarlierRejection[]> {
  const { entries } = await kv.range(requestKey({ env, id: '' }), { prefix: true });
  const found: EarlierRejection[] = [];
  for (const row of entries.flatMap(({ text }) => decodeRequest(text, now) ?? [])) {
    const rejections = attemptsOf(row)
      .flatMap(({ decisions }) => decisions)
      .filter(({ state }) => state === 'rejected');
    const shared = documents.filter(({ id }) => includesRef(row.documents, id));
    if (rejections.length === 0 || shared.length < row.documents.length) continue;
    if (!(await requestIds(kv, row, shared)).includes(row.id)) continue;
    found.push(
      ...rejections.map(({ by, at, comment }) => ({ request: row.id, kind: row.kind, by, at, comment })),
    );
  }
  return found.sort((a, b) => a.at - b.at);
}
