import { closeSync, existsSync, fsyncSync, openSync, readFileSync, renameSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import { type FoundingMember } from '../engine/engine-options.js';
import { makeFolder } from '../engine/platform/make-folder.js';

/**
 * The identity of a member, stored with its data. So its ids stay the same when the flags change from which
 * they were derived.
 */
export interface StoredIdentity {
  readonly clusterId: bigint;
  readonly memberId: bigint;
  /** The `initial-cluster-token` with which the cluster was founded. */
  readonly clusterToken: string;
  /**
   * All founding members of the cluster; empty when this member joined later. Undefined in old files of
   * members that founded a cluster alone.
   */
  readonly foundingMembers?: readonly FoundingMember[];
  /**
   * The peer URLs in the snapshot from which this member was restored. A file that 0.4.0 or earlier wrote
   * lacks them.
   */
  readonly formerPeerUrls?: readonly string[];
  /** Present if the member founded its cluster beyond loopback, until a start with `--require-auth=false`. */
  readonly requiresAuth?: true;
}

/** The data directory belongs to another member, or its owner is unknown. Nothing in it may be changed. */
export class IdentityFileError extends Error {
  override readonly name = 'IdentityFileError';
}

const format = 1;
const fileName = 'identity.json';
const damageRemedy =
  'Restore only this file from a copy of this member. Without one, remove this member, move its data directory ' +
  'aside and add it again, or restore a backup on all members.';

/**
 * Reads the identity of a data directory.
 *
 * @returns undefined when the directory has no identity yet.
 * @throws IdentityFileError when the file is damaged or was written by a newer version.
 */
export function readIdentity(directory: string): StoredIdentity | undefined {
  const path = join(directory, fileName);
  if (!existsSync(path)) return undefined;
  const {
    format: found,
    clusterId,
    memberId,
    clusterToken,
    foundingMembers,
    formerPeerUrls,
    requiresAuth,
  } = parse(path);
  if (typeof found === 'number' && found > format) {
    throw new IdentityFileError(
      `${path} has format ${found}; this version reads ${format}. Start the newer version that wrote it.`,
    );
  }
  const members = foundingMembers === undefined ? undefined : readMembers(foundingMembers);
  const isIntact =
    isHex(clusterId) && isHex(memberId) && typeof clusterToken === 'string' && members !== 'damaged';
  if (found !== format || !isIntact) {
    throw new IdentityFileError(`${path} is damaged. ${damageRemedy}`);
  }
  return {
    clusterId: BigInt(`0x${clusterId}`),
    memberId: BigInt(`0x${memberId}`),
    clusterToken,
    ...(members === undefined ? {} : { foundingMembers: members }),
    ...(isUrlList(formerPeerUrls) ? { formerPeerUrls } : {}),
    ...(requiresAuth === true ? { requiresAuth } : {}),
  };
}

function isHex(id: unknown): id is string {
  return typeof id === 'string' && /^[0-9a-f]{1,16}$/.test(id);
}

function isUrlList(value: unknown): value is string[] {
  return Array.isArray(value) && value.every((url) => typeof url === 'string');
}

function readMembers(value: unknown): FoundingMember[] | 'damaged' {
  if (!Array.isArray(value)) return 'damaged';
  const members: FoundingMember[] = [];
  for (const each of value as unknown[]) {
    if (typeof each !== 'object' || each === null) return 'damaged';
    const { id, name, peerUrls } = each as Record<string, unknown>;
    if (!isHex(id) || typeof name !== 'string' || !isUrlList(peerUrls)) return 'damaged';
    members.push({ id: BigInt(`0x${id}`), name, peerUrls });
  }
  return members;
}

function parse(path: string): Record<string, unknown> {
  const text = readFileSync(path, 'utf8');
  try {
    return JSON.parse(text) as Record<string, unknown>;
  } catch (error) {
    throw new IdentityFileError(`${path} is not JSON. ${damageRemedy}`, {
      cause: error,
    });
  }
}

/** Writes the identity durably. After a crash the file is either complete or absent. */
export function writeIdentity(
  directory: string,
  { clusterId, memberId, clusterToken, foundingMembers, formerPeerUrls, requiresAuth }: StoredIdentity,
): void {
  makeFolder(directory, 0o700);
  const path = join(directory, fileName);
  const temporary = `${path}.new`;
  const text = JSON.stringify({
    format,
    clusterId: clusterId.toString(16),
    memberId: memberId.toString(16),
    clusterToken,
    foundingMembers: foundingMembers?.map(({ id, ...rest }) => ({ id: id.toString(16), ...rest })),
    formerPeerUrls,
    requiresAuth,
  });
  const file = openSync(temporary, 'w', 0o600);
  writeSync(file, `${text}\n`);
  fsyncSync(file);
  closeSync(file);
  renameSync(temporary, path);
  const parent = openSync(directory, 'r');
  fsyncSync(parent);
  closeSync(parent);
}
