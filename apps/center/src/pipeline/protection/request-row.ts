import { createHash } from 'node:crypto';
import {
  type ApprovalRequest,
  type ApprovalState,
  type ApprovalTerms,
  boundTerms,
  type Preflight,
  type ReleasePolicy,
} from '@conclave/center-api';
import { currentKey, encodeSegment, formatRef, type NamespaceId } from '@conclave/config-model';
import { type AuditEvent } from '../../platform/audit-log/audit-events.js';
import { type RowSource } from '../../platform/namespace/sharing.js';
import { type DocumentToRelease } from '../publishing/release-request.js';

/** A request has no copy of the documents, so it keeps no secret. Its id binds the content and the overrides. */
export interface RequestRow extends Omit<ApprovalRequest, 'state'> {
  readonly state: Exclude<ApprovalState, 'outdated'>;
  readonly preflightResult?: Preflight | undefined;
}

export type Terms = ApprovalTerms & Pick<RequestRow, 'env' | 'restore'>;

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

export function isOpen({ state }: RequestRow): boolean {
  return state === 'pending' || state === 'approved';
}

export function namespacesOf({ env, documents }: RequestRow): readonly NamespaceId[] {
  return documents.map(({ app, namespace }) => ({ env, app, namespace }));
}

/**
 * Completes a policy with that of its request, which the user who repeats or applies the request may not know. The
 * user can add a rollback, but cannot remove one.
 */
export function completedPolicy(
  own: ReleasePolicy | undefined,
  requested: ReleasePolicy | undefined,
): ReleasePolicy | undefined {
  if (own === undefined || requested === undefined) return own ?? requested;
  const {
    percentage = requested.percentage,
    timeoutMs = requested.timeoutMs,
    bakeMs = requested.bakeMs,
    rollBack = requested.rollBack,
  } = own;
  return { percentage, timeoutMs, bakeMs, rollBack: requested.rollBack === true || rollBack };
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
 *
 * @returns the id (resolves). With overrides, the id without them follows, under which earlier versions have stored them.
 */
export async function requestIds(
  reads: RowSource,
  terms: Terms,
  documents: readonly DocumentToRelease[],
): Promise<readonly [string, ...string[]]> {
  const { env } = terms;
  const { change, overrides } = boundTerms(terms);
  const parts = documents.map(async (document) => {
    const { id, format, content, extends: bases, seenCurrent, restores, plannedContent = content } = document;
    const baseRows = await Promise.all(bases.map((base) => reads.get(currentKey({ ...base, env }))));
    const baseRevisions = baseRows.map((entry) => String(entry?.modRevision ?? 0n));
    // A rollback may encrypt values again, differently each time. Its release row never changes.
    const restored = document.secrets === 'keep' ? `${restores} with the current secrets` : String(restores);
    const text = restores === undefined ? plannedContent : restored;
    return JSON.stringify([
      formatRef(id),
      String(seenCurrent),
      format,
      bases.map(formatRef),
      baseRevisions,
      text,
    ]);
  });
  const bound = [env, ...change, (await Promise.all(parts)).sort()];
  return overrides === undefined ? [hashOf(bound)] : [hashOf([...bound, overrides]), hashOf(bound)];
}

function hashOf(bound: readonly unknown[]): string {
  return createHash('sha256').update(JSON.stringify(bound)).digest('hex').slice(0, 32);
}
