import { Buffer } from 'node:buffer';
import { type AppliedRelease, encodeInstance, type InstanceRow, rowVersion } from '@conclave/config-model';
import { decodeReport } from '../../platform/store/instance-reports.js';
import { type Report } from './taken-releases.js';

export const missingForMs = 60 * 60_000;
/** For each app. One transaction can replace them all, at their largest size. */
export const missingMax = 50;
export const reportBytesMax = 24 * 1024;
const textMax = 200;
const namespacesMax = 100;

/** The last report of an instance that ended without announcing it. */
export interface MissingReport extends Report {
  readonly since: number;
}

export function encodeMissing({ since, row }: MissingReport): string {
  return `{"version":${rowVersion},"since":${since},"report":${encodeInstance(row)}}`;
}

export function decodeMissing(text: string): Omit<MissingReport, 'id'> {
  const { version, since, report } = JSON.parse(text) as Record<string, unknown>;
  if (version !== rowVersion || typeof since !== 'number') throw new Error('malformed missing instance');
  return { since, row: decodeReport(JSON.stringify(report)) };
}

/** A client that shares its ID with another one moves its row between two names. */
export function namesOf({ id, row }: Report): readonly string[] {
  return row.sharedId === undefined ? [id.instance] : [id.instance, row.sharedId.alias];
}

/** An oversized report keeps what identifies the instance, and the namespaces that fit. */
export function boundedReport(row: InstanceRow): InstanceRow {
  if (fits(row)) return row;
  const { sdk, address, startedAt, build, health, crashed, isUnsupported } = row;
  const namespaces = new Map<string, AppliedRelease>();
  const bounded: InstanceRow = {
    sdk: sdk.slice(0, textMax),
    labels: {},
    address: address?.slice(0, textMax),
    namespaces,
    ...(startedAt === undefined ? {} : { startedAt }),
    ...(build === undefined ? {} : { build: build.slice(0, textMax) }),
    ...(crashed && { crashed }),
    ...(isUnsupported && { isUnsupported }),
    health: health && { ...health, ...(health.reason && { reason: health.reason.slice(0, textMax) }) },
  };
  for (const [name, applied] of [...row.namespaces].slice(0, namespacesMax)) {
    const kept = { ...applied };
    // Who may read an error depends on the other namespaces, which may be left out.
    delete kept.error;
    delete kept.quoted;
    namespaces.set(name, kept);
    if (!fits(bounded)) namespaces.delete(name);
  }
  return bounded;
}

function fits(row: InstanceRow): boolean {
  return Buffer.byteLength(encodeInstance(row)) <= reportBytesMax;
}
