import { randomBytes } from 'node:crypto';
import { op, type Operation } from '@conclave/client';
import { type Actor, auditKey, encodeAudit, type Row } from '@conclave/config-model';
import { type AuditEvent } from './audit-events.js';

/** The only place that encodes an audit entry. It has no Nest import, because `conclave dev` also releases. */
export function auditEntry(event: AuditEvent, by: Actor, at: number): Row {
  return { key: auditKey(at, randomBytes(4).toString('hex')), value: encodeAudit({ at, by, ...event }) };
}

export function auditOperation(event: AuditEvent, by: Actor, at: number): Operation {
  const { key, value } = auditEntry(event, by, at);
  return op.put(key, value);
}
