import { Buffer } from 'node:buffer';
import { authpb, etcdserverpb as pb } from '@conclave/protocol';
import { type Member } from '../runtime/runtime.js';
import { isRejection } from '../store/store-errors.js';

/** Keys as latin1 strings, which sort as their bytes do. `to` is exclusive, and undefined for no end. */
interface Range {
  readonly from: string;
  readonly to: string | undefined;
}

/**
 * The keys that a set of roles can read, by the store's own rule: the permissions together must cover the whole
 * range. `KeyRight` cannot decide this, because it widens a range to a prefix.
 */
export class ReadPermissions {
  static readonly all = new ReadPermissions([{ from: '', to: undefined }]);

  /** @param ranges sorted by `from`. */
  private constructor(private readonly ranges: readonly Range[]) {}

  static of(permissions: readonly authpb.Permission[]): ReadPermissions {
    const ranges = permissions
      .filter(({ permType }) => permType !== authpb.Permission_Type.WRITE)
      .map(({ key, range_end }): Range => {
        const [from, end] = [key, range_end].map((bytes) => Buffer.from(bytes).toString('latin1'));
        return { from, to: end === '' ? `${from}\0` : end === '\0' ? undefined : end };
      });
    return new ReadPermissions(ranges.sort((a, b) => Number(a.from > b.from) - Number(a.from < b.from)));
  }

  static async load(member: Member, roles: readonly string[]): Promise<ReadPermissions> {
    return ReadPermissions.of((await Promise.all(roles.map((role) => permissionsOf(member, role)))).flat());
  }

  /** @param key ASCII, as all keys of the config center are. */
  hasKey(key: string): boolean {
    return this.covers(key, `${key}\0`);
  }

  /** @param prefix ASCII, with a slash at its end. */
  hasPrefix(prefix: string): boolean {
    return this.covers(prefix, `${prefix.slice(0, -1)}0`);
  }

  private covers(start: string, end: string): boolean {
    let reached = start;
    for (const { from, to } of this.ranges) {
      if (from > reached) return false;
      if (to === undefined || to >= end) return true;
      if (to > reached) reached = to;
    }
    return false;
  }
}

async function permissionsOf(member: Member, role: string): Promise<readonly authpb.Permission[]> {
  const request = pb.AuthRoleGetRequest.encode({ role }).finish();
  try {
    return pb.AuthRoleGetResponse.decode(await member.call('/etcdserverpb.Auth/RoleGet', request)).perm;
  } catch (error) {
    // The role was deleted after the user was read.
    if (isRejection(error, 'RoleNotFound')) return [];
    throw error;
  }
}
