import { type InstanceRow } from '@conclave/config-model';
import { type Report } from '../instance/taken-releases.js';
import { withChange } from './event-series.js';
import { digestOf, type RejectionState, trackedMax } from './journal-state.js';

/** Identifies the releases that an instance rejects, including those of their bases. Empty when there are none. */
export function rejectedReleases({ namespaces }: InstanceRow): string {
  const parts: string[] = [];
  for (const [name, { state, sha256, extends: bases }] of namespaces)
    if (state === 'rejected')
      parts.push(name, sha256, ...Array.from(bases?.values() ?? [], (base) => base.sha256));
  return parts.join(' ');
}

/** The event has no message, because that can quote a namespace which some viewers of the app cannot view. */
export function observeRejections(
  before: RejectionState | undefined,
  reports: readonly Report[],
  now: number,
): RejectionState | undefined {
  const digest = ({ id, row }: Report): string => digestOf(`${id.instance} ${rejectedReleases(row)}`);
  const rejecting = reports.filter(({ row }) => rejectedReleases(row) !== '').slice(0, trackedMax);
  const known = new Set(before?.rejecting);
  const added = rejecting.filter((report) => !known.has(digest(report)));
  const series =
    added.length === 0
      ? before?.series
      : withChange(before?.series, { kind: 'rejected', reports: added }, now);
  return series && { rejecting: rejecting.map(digest), series };
}
