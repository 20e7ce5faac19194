import { createHash } from 'node:crypto';
import {
  type VerdictState,
  type WebhookEvent,
  type WebhookFilter,
  type WebhookPayload,
} from '@conclave/center-api';
import {
  type AuditRow,
  decodeAudit,
  type NamespaceId,
  type NamespaceRef,
  parseRef,
} from '@conclave/config-model';
import { type Message } from './webhook-formats.js';
import { type WebhookRow } from './webhook-rows.js';

const eventOfAction = new Map<string, WebhookEvent>([
  ['released', 'release.published'],
  ['rolled-back', 'release.rolled_back'],
  ['release-failed', 'release.failed'],
  ['release-concluded', 'release.concluded'],
  ['rollout-promoted', 'rollout.promoted'],
  ['rollout-aborted', 'rollout.aborted'],
  ['approval-requested', 'approval.requested'],
  ['approval-granted', 'approval.granted'],
  ['approval-rejected', 'approval.rejected'],
  ['approval-withdrawn', 'approval.withdrawn'],
  ['job-unhealthy', 'job.unhealthy'],
  ['job-recovered', 'job.recovered'],
]);

/**
 * The payload for a stored audit entry; undefined if it is not a webhook event. Only names, numbers and codes
 * are copied. Comments are left out, because they can quote values and validator messages.
 */
export function payloadOf(entry: string): WebhookPayload | undefined {
  try {
    const row = decodeAudit(entry);
    const type = eventOfAction.get(row.action);
    if (type === undefined) return undefined;
    const { env, by, app = '', namespace = '', detail = '', releases = [], drafts = [] } = row;
    const released =
      type === 'release.failed'
        ? [{ app, namespace, release: detail }]
        : [...releases].map(([name, release]) => ({ ...parseRef(name), release: String(release) }));
    const namespaces = released.length > 0 ? released : drafts.map((name) => parseRef(name));
    const data = { env, namespaces, by, ...identifiers(type, row) };
    return { type, timestamp: new Date(row.at).toISOString(), data };
  } catch {
    // A damaged entry must not block the later ones.
    return undefined;
  }
}

function identifiers(type: WebhookEvent, row: AuditRow): Partial<WebhookPayload['data']> {
  if (type === 'release.concluded') return { verdict: row.detail as VerdictState, reason: row.reason };
  if (type.startsWith('rollout.')) return { rolloutId: row.detail, reason: row.reason };
  if (type.startsWith('job.'))
    return { job: { name: row.subject ?? '', app: row.app, count: Number(row.detail) }, reason: row.reason };
  return type.startsWith('approval.') ? { approvalId: row.subject } : {};
}

/**
 * Undefined if the event does not match. A receiver for some apps does not learn the names of others.
 *
 * @param affectedBy finds the namespaces that inherit changed values from released ones.
 */
export async function filtered(
  payload: WebhookPayload,
  { envs, apps, events }: WebhookFilter,
  affectedBy: (released: readonly NamespaceId[]) => Promise<readonly NamespaceRef[]>,
): Promise<WebhookPayload | undefined> {
  const { type, data } = payload;
  const { env = '' } = data;
  if (!matches(events, type) || !matches(envs, env)) return undefined;
  if (data.job !== undefined) return matches(apps, data.job.app ?? '') ? payload : undefined;
  const isWanted = ({ app }: NamespaceRef): boolean => matches(apps, app);
  const released = data.namespaces.map(({ app, namespace }) => ({ env, app, namespace }));
  const affected = type.startsWith('release.') ? (await affectedBy(released)).filter(isWanted) : [];
  const namespaces = data.namespaces.filter(isWanted);
  if (apps.length > 0 && namespaces.length + affected.length === 0) return undefined;
  return { ...payload, data: { ...data, namespaces, ...(affected.length === 0 ? {} : { affected }) } };
}

function matches(allowed: readonly string[], name: string): boolean {
  return allowed.length === 0 || allowed.includes(name);
}

/** Every center derives the same ID from the webhook and the audit key. */
export function messageOf({ name }: WebhookRow, auditKey: string, payload: WebhookPayload): Message {
  const digest = createHash('sha256').update(`${name} ${auditKey}`).digest('hex');
  return { id: `msg_${digest.slice(0, 32)}`, payload };
}
