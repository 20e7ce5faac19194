import {
  type AppliedRelease,
  decodeInstance,
  type ExtendedRelease,
  type InstanceRow,
} from '@conclave/config-model';

/**
 * Decodes a report for the config center. Only this function decides whether an instance is supported.
 *
 * The report of an unsupported instance still shows what it uses, which protects its namespaces, grants and keys. It
 * loses its capabilities and the details of its releases, such as outcomes and rotations.
 *
 * @throws ConfigModelError `invalid-row`, `newer-format`.
 */
export function decodeReport(text: string): InstanceRow {
  const row = decodeInstance(text);
  if (isSupported(row.sdk)) return row;
  return {
    ...row,
    isUnsupported: true,
    namespaces: new Map([...row.namespaces].map(([name, applied]) => [name, useOf(applied)])),
    capabilities: [],
    restart: undefined,
    jobs: undefined,
    finishedWork: undefined,
  };
}

/** True from 0.6.0 on, and false for a malformed version. */
function isSupported(version: string): boolean {
  const [, major, minor] = /^(\d+)\.(\d+)\.\d/.exec(version) ?? [];
  return Number(major) > 0 || Number(minor) >= 6;
}

function useOf(applied: AppliedRelease): AppliedRelease {
  const bases = [...(applied.extends ?? []), ...(applied.running?.extends ?? [])];
  return {
    state: applied.state,
    ...identityOf(applied),
    extends: new Map(bases.map(([name, base]) => [name, identityOf(base)])),
  };
}

function identityOf({ release, sha256, gray }: ExtendedRelease): ExtendedRelease {
  return { release, sha256, ...(gray !== undefined && { gray }) };
}
