import { createHash } from 'node:crypto';
import { type ApprovalRequest, type ApprovalState } from '@conclave/center-api';
import { currentKey, encodeSegment, formatRef, type NamespaceId } from '@conclave/config-model';
import { type AuditEvent } from '../../platform/audit-log/audit-events.js';
import { type RowSource } from '../../platform/namespace/sharing.js';
import { type DocumentToRelease } from '../publishing/release-request.js';

/** A request holds no values, so it keeps no copy of a secret. Its id binds the content. */
export interface RequestRow extends Omit<ApprovalRequest, 'state'> {
  readonly state: Exclude<ApprovalState, 'outdated'>;
}

/** Shorter than a deleted name stays reserved, so a name's next owner sees no earlier request. */
export const requestLifetimeMs = 7 * 86_400_000;

export function requestKey({ env, id }: Pick<RequestRow, 'env' | 'id'>): string {
  return `/conclave/approvals/${encodeSegment(env, 'env')}/${id}`;
}

export function encodeRequest(row: RequestRow): string {
  return JSON.stringify({ version: 1, request: row });
}

/** Undefined for a row that has expired, or that this version cannot read. */
export function decodeRequest(text: string | undefined, now: number): RequestRow | undefined {
  try {
    const { version, request } = JSON.parse(text ?? '') as { version: unknown; request: RequestRow };
    return version === 1 && request.expiresAt > now && request.documents.length > 0 ? request : undefined;
  } catch {
    return undefined;
  }
}

export function namespacesOf({ env, documents }: RequestRow): readonly NamespaceId[] {
  return documents.map(({ app, namespace }) => ({ env, app, namespace }));
}

export function requestEvent(
  { env, id, kind, documents }: RequestRow,
  action: Extract<AuditEvent['action'], `approval-${string}`>,
  comment: string,
): AuditEvent {
  const drafts = documents.map(formatRef);
  return { action, env, drafts, subject: id, detail: kind, ...(comment === '' ? {} : { comment }) };
}

/**
 * Hashes what an approval covers: the kind of change, its plan or instance, each document, the release that it
 * replaces, and the releases that it extends. The order of the namespaces does not matter.
 */
export async function requestId(
  reads: RowSource,
  { env, kind, plan, target }: Pick<RequestRow, 'env' | 'kind' | 'plan' | 'target'>,
  documents: readonly DocumentToRelease[],
): Promise<string> {
  const parts = documents.map(async ({ id, format, content, extends: bases, seenCurrent, restores }) => {
    const baseRows = await Promise.all(bases.map((base) => reads.get(currentKey({ ...base, env }))));
    const baseRevisions = baseRows.map((entry) => String(entry?.modRevision ?? 0n));
    // A rollback may encrypt values again, differently each time. Its release row never changes.
    const text = restores === undefined ? content : String(restores);
    return JSON.stringify([
      formatRef(id),
      String(seenCurrent),
      format,
      bases.map(formatRef),
      baseRevisions,
      text,
    ]);
  });
  const bound = [env, kind, plan, target, (await Promise.all(parts)).sort()];
  return createHash('sha256').update(JSON.stringify(bound)).digest('hex').slice(0, 32);
}
