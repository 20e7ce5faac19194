import { type RolloutReasonCode } from '@conclave/center-api';
import { type Actor, formatRef } from '@conclave/config-model';
import { audited, type AuditWrite } from '../../platform/audit-log/audit-entry.js';
import { type RolloutRow } from './rollout-row.js';

type RolloutChange =
  | { readonly action: 'rollout-started' | 'rollout-resumed' | 'rollout-promoted' }
  | { readonly action: 'errors-expected'; readonly comment: string }
  | { readonly action: 'rollout-paused' | 'rollout-aborted'; readonly reason: RolloutReasonCode };

/** The entry names no instance, because the readers of a shared namespace's entries cannot view all of them. */
export function auditOfRollout(row: RolloutRow, change: RolloutChange, by: Actor, at?: number): AuditWrite {
  const { env, id: detail, documents } = row;
  const [only] = documents.length === 1 ? documents : [];
  const place = only === undefined ? {} : { app: only.app, namespace: only.namespace };
  const approval = change.action === 'rollout-started' && { approvedBy: row.approval?.by };
  return audited(by, { ...change, ...approval, env, ...place, drafts: documents.map(formatRef), detail }, at);
}
