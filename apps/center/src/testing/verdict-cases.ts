// Builds reports, processes and rows for the tables of a verdict's rules. Release 2 of `shop/main` has replaced release 1.
import { type AppliedRelease, type InstanceRow } from '@conclave/config-model';
import { type Report } from '../fleet/instance/taken-releases.js';
import { reduce, type Removal } from '../fleet/processes/lifecycle.js';
import { type ReplayedProcess } from '../fleet/processes/report-replay.js';
import { type StoredDocument, type VerdictRow } from '../fleet/verdict/verdict-row.js';
import { centerActor } from '../platform/audit-log/audit-entry.js';
import { type ProcessResult } from '../release/verdict/process-result.js';

export const releasedAt = 1_000_000;
export const main = 'shop/main';

export function running(release: bigint, fields: Partial<AppliedRelease> = {}): AppliedRelease {
  return { state: 'applied', release, sha256: `hash ${release}`, outcome: { state: 'working' }, ...fields };
}

/** @param own what it reports for `shop/main`. */
export function report(own: AppliedRelease, fields: Partial<InstanceRow> = {}, instance = 'a'): Report {
  const row = { sdk: '0.6.0', labels: {}, address: undefined, startedAt: 1_000, build: 'v1' };
  return {
    id: { env: 'prod', app: 'shop', instance },
    row: { ...row, namespaces: new Map([[main, own]]), ...fields },
  };
}

/** A report that has expired well after the release. */
export const expired: Removal = { kind: 'deleted', at: 0, endedBy: releasedAt + 1 };

/** All reports are at the time 0. */
export function processAfter(
  kind: 'adopted' | 'reported',
  first: Report,
  ...events: readonly (Report | Removal)[]
): ReplayedProcess {
  let process = reduce(undefined, { kind, at: 0, report: first });
  for (const event of events)
    process = reduce(process, 'row' in event ? { kind: 'reported', at: 0, report: event } : event);
  return { ...process, first: kind === 'adopted' ? first : undefined };
}

/** A process that was healthy before the release, and works with it. */
export function result(instance: string, fields: Partial<ProcessResult> = {}): ProcessResult {
  return {
    app: 'shop',
    instance,
    state: 'working',
    presence: 'running',
    before: 'healthy',
    build: 'v1',
    isNew: false,
    isStarting: false,
    isCanary: false,
    process: processAfter('adopted', report(running(1n), {}, instance)),
    ...fields,
  };
}

export function document(fields: Partial<StoredDocument> = {}): StoredDocument {
  return {
    app: 'shop',
    namespace: 'main',
    release: '2',
    previous: '1',
    evidence: [],
    ...fields,
  };
}

export function verdictRow(fields: Partial<VerdictRow> = {}): VerdictRow {
  return {
    env: 'prod',
    state: 'pending',
    policy: { rollBack: 'requested' },
    documents: [document()],
    by: centerActor,
    releasedAt,
    observedMs: 10_000,
    deadline: { endsAtMs: 60_000, passed: 0, advancedAtMs: 0 },
    ...fields,
  };
}
