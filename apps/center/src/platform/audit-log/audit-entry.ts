import { type Actor, auditKey, encodeAudit, type Row } from '@conclave/config-model';
import { type CenterRandom, systemRandom } from '../runtime/random.js';
import { type AuditEvent } from './audit-events.js';

/** The author of what background jobs do. */
export const centerActor: Actor = { kind: 'program', name: 'conclave center', verified: true };

/** An audit entry among the writes of a commit. */
export interface AuditWrite {
  readonly kind: 'audit';
  readonly by: Actor;
  readonly event: AuditEvent;
  /** Default: the time of the commit. */
  readonly at?: number | undefined;
}

export function audited(by: Actor, event: AuditEvent, at?: number): AuditWrite {
  return { kind: 'audit', by, event, at };
}

/** The only place that encodes an audit entry. */
export function auditRow(
  { event, by, at }: AuditWrite,
  now: number,
  random: CenterRandom = systemRandom,
): Row {
  const time = at ?? now;
  return {
    key: auditKey(time, random.bytes(4).toString('hex')),
    value: encodeAudit({ at: time, by, ...event }),
  };
}
