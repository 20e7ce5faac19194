import { type Actor, auditKey, encodeAudit, type Row } from '@conclave/config-model';
import { type CenterRandom, systemRandom } from '../runtime/random.js';
import { isAccessAction } from './access-actions.js';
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

/** Random endings for the keys of one commit. They ascend, so entries of one millisecond keep their order in the log. */
export function auditSuffixes(count: number, random: CenterRandom = systemRandom): string[] {
  return Array.from({ length: count }, () => random.bytes(4).toString('hex')).sort();
}

/** The only place that encodes an audit entry. */
export function auditRow({ event, by, at }: AuditWrite, now: number, suffix = auditSuffixes(1)[0]!): Row {
  const time = at ?? now;
  const isCounted = isAccessAction(event.action) || undefined;
  return { key: auditKey(time, suffix), value: encodeAudit({ at: time, by, ...event, isCounted }) };
}
