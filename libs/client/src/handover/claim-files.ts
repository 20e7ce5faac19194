// The names and the format of the files in the shared folder. Processes with other SDK versions read them too.
import { type HandoverClaim } from '../base/handover.js';
import { type FolderEntry } from './folder.js';

const version = 1;

export interface ListedClaim extends HandoverClaim {
  /** The create revision of the keys; 0n if the owner did not know it. */
  readonly revision: bigint;
}

export function socketName(owner: string): string {
  return `${owner}.sock`;
}

export function claimName(owner: string, count: number): string {
  return `${owner}.${count}.claim`;
}

/** The owners of all socket files. Any other kind of file refuses connections too, and proves nothing. */
export function ownersIn(entries: readonly FolderEntry[]): readonly string[] {
  return entries.flatMap(({ name, isSocket }) => (isSocket && /^([0-9a-f]+)\.sock$/.exec(name)?.[1]) || []);
}

export function claimNamesIn(entries: readonly FolderEntry[], owner: string): readonly string[] {
  return entries
    .map(({ name }) => name)
    .filter((name) => name.startsWith(`${owner}.`) && name.endsWith('.claim'));
}

/** The first line of a claim's file. */
export function claimLine({ clusterId, leaseId, keys }: HandoverClaim): string {
  return `${JSON.stringify({ version, cluster: String(clusterId), lease: String(leaseId), keys })}\n`;
}

/** The second line. It is appended, so that a kill during the write cannot damage the first. */
export function revisionLine(revision: bigint): string {
  return `${JSON.stringify({ revision: String(revision) })}\n`;
}

/** Returns undefined for another version and for anything malformed. An unreadable revision counts as unknown. */
export function parseClaim(text: string): ListedClaim | undefined {
  const [first, second] = text.split('\n', 2).map(fieldsOf);
  if (first?.['version'] !== version) return undefined;
  const clusterId = integerOf(first['cluster']);
  const leaseId = integerOf(first['lease']);
  const keys = first['keys'];
  // Lease 0 would match every key without a lease.
  if (clusterId <= 0n || leaseId === 0n || BigInt.asIntN(64, leaseId) !== leaseId || !isKeyList(keys))
    return undefined;
  const revision = integerOf(second?.['revision']);
  return { clusterId, leaseId, keys, revision: revision > 0n && revision < 2n ** 63n ? revision : 0n };
}

function fieldsOf(line: string): Readonly<Record<string, unknown>> {
  try {
    return Object(JSON.parse(line)) as Record<string, unknown>;
  } catch {
    return {};
  }
}

/** Returns 0n for anything but a decimal integer in a string. */
function integerOf(value: unknown): bigint {
  return typeof value === 'string' && /^-?\d{1,20}$/.test(value) ? BigInt(value) : 0n;
}

function isKeyList(value: unknown): value is readonly string[] {
  return (
    Array.isArray(value) && value.length > 0 && value.every((key) => typeof key === 'string' && key !== '')
  );
}
