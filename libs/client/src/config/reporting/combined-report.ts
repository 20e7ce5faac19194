import {
  type AppliedRelease,
  decodeInstance,
  type InstanceHealth,
  type InstanceRow,
} from '@conclave/config-model';
import { type ReportLink, type ReportMember } from '../../base/shared-report.js';
import { type Verdict } from '../admitting/candidate-check.js';
import { type Placement } from './row-placement.js';

const healthOrder: readonly InstanceHealth['state'][] = ['unhealthy', 'failing', 'unknown', 'healthy'];

/** The row of an instance that consists of several clients. It is never better than the row of any of them. */
export function combinedRow(own: InstanceRow, members: readonly ReportMember[]): InstanceRow {
  return members.flatMap(rowOf).reduce(withMember, own);
}

export function combinedVerdict(verdicts: readonly Verdict[]): Verdict {
  const restartKeys = distinct(verdicts.flatMap((verdict) => verdict.restartKeys ?? []));
  return {
    validators: verdicts.reduce((sum, { validators }) => sum + validators, 0),
    violations: distinct(verdicts.flatMap(({ violations }) => violations)),
    ...(restartKeys.length === 0 ? {} : { restartKeys }),
  };
}

/** Sends a member's rows to the reporting client instead of the store. */
export function linkedPlacement(link: ReportLink, name: string): Placement {
  return {
    key: name,
    name,
    isSettled: true,
    write: (row) => Promise.resolve(link.send(row)),
    markIfOwn: () => Promise.resolve(),
    close: () => link.close(),
  };
}

function rowOf({ row = '' }: ReportMember): InstanceRow[] {
  try {
    return [decodeInstance(row)];
  } catch {
    return [];
  }
}

function withMember(row: InstanceRow, member: InstanceRow): InstanceRow {
  const namespaces = new Map(row.namespaces);
  for (const [name, applied] of member.namespaces) namespaces.set(name, worse(namespaces.get(name), applied));
  const healths = [row.health, member.health];
  const parts = [row.coordination, member.coordination].flatMap((part) => part ?? []);
  const last = parts.at(-1);
  return {
    ...row,
    namespaces,
    health: healthOrder.flatMap((state) => healths.find((health) => health?.state === state) ?? []).at(0),
    coordination: last && {
      ...last,
      leases: parts.flatMap(({ leases }) => leases),
      declared: distinct(parts.flatMap(({ declared }) => declared)),
    },
    // The keys that the member's classes declare are stored under its build.
    ...(member.build === undefined ? {} : { build: member.build }),
  };
}

/** For the same release, the member's entry has more details, such as the keys that await a restart. */
function worse(known: AppliedRelease | undefined, member: AppliedRelease): AppliedRelease {
  if (known === undefined) return member;
  if (known.state === 'rejected') return known;
  return member.state !== 'rejected' && known.release < member.release ? known : member;
}

function distinct<T>(items: readonly T[]): T[] {
  return [...new Map(items.map((item) => [JSON.stringify(item), item])).values()];
}
