import { Buffer } from 'node:buffer';
import { CenterError, type KeyRight } from '@conclave/center-api';
import { authpb, etcdserverpb as pb, type ProtocolErrorName, withRandomPassword } from '@conclave/protocol';
import { Injectable } from '@nestjs/common';
import { Subject } from 'rxjs';
import { Member } from '../runtime/runtime.js';
import { openRequest } from '../store/request-receipts.js';
import { classify, isRejection, tolerate } from '../store/store-errors.js';
import { StoreWriter } from '../store/store-writer.js';

const { Permission_Type } = authpb;

/**
 * Reads and changes the users and roles of the store, in the name of its member. Every rejection is a CenterError,
 * and a RejectedCallError when the store rejects the change.
 */
@Injectable()
export class StoreUsers {
  /** Emits for each call of this center that has, or may have, raised the store's auth revision. */
  readonly changed$ = new Subject<void>();

  constructor(
    private readonly member: Member,
    private readonly writer: StoreWriter,
  ) {}

  async users(): Promise<readonly string[]> {
    return pb.AuthUserListResponse.decode(await this.call('UserList', new Uint8Array(0))).users;
  }

  /** @param password undefined for a user who can never log in to the store with one. */
  async addUser(name: string, password: string | undefined): Promise<void> {
    const options = password === undefined ? { no_password: true } : undefined;
    const request = pb.AuthUserAddRequest.fromPartial({ name, password, options });
    await this.change('UserAdd', pb.AuthUserAddRequest.encode(request).finish(), 'UserAlreadyExist');
  }

  /** @param secret 256 random bits, never a password that a person chose: the store may use its fastest hash. */
  async addTokenUser(name: string, secret: string): Promise<void> {
    const request = pb.AuthUserAddRequest.fromPartial({ name, password: secret });
    const bytes = withRandomPassword(pb.AuthUserAddRequest.encode(request).finish());
    await this.change('UserAdd', bytes, 'UserAlreadyExist');
  }

  async changePassword(name: string, password: string): Promise<void> {
    const request = pb.AuthUserChangePasswordRequest.fromPartial({ name, password });
    await this.change('UserChangePassword', pb.AuthUserChangePasswordRequest.encode(request).finish());
  }

  async deleteUser(name: string): Promise<void> {
    await this.change('UserDelete', pb.AuthUserDeleteRequest.encode({ name }).finish(), 'UserNotFound');
  }

  async grantRole(user: string, role: string): Promise<void> {
    await this.change('UserGrantRole', pb.AuthUserGrantRoleRequest.encode({ user, role }).finish());
  }

  async roles(): Promise<readonly string[]> {
    return pb.AuthRoleListResponse.decode(await this.call('RoleList', new Uint8Array(0))).roles;
  }

  async revokeRole(name: string, role: string): Promise<void> {
    await this.change(
      'UserRevokeRole',
      pb.AuthUserRevokeRoleRequest.encode({ name, role }).finish(),
      'RoleNotGranted',
    );
  }

  /** Creates the role unless it exists. */
  async ensureRole(name: string): Promise<void> {
    await this.addRole(name).catch(tolerate('RoleAlreadyExist'));
  }

  async addRole(name: string): Promise<void> {
    await this.change('RoleAdd', pb.AuthRoleAddRequest.encode({ name }).finish(), 'RoleAlreadyExist');
  }

  async deleteRole(role: string): Promise<void> {
    await this.change('RoleDelete', pb.AuthRoleDeleteRequest.encode({ role }).finish(), 'RoleNotFound');
  }

  /** A missing role has no permissions. It can be deleted at any time, also without its token's user. */
  async rights(role: string): Promise<readonly KeyRight[]> {
    const request = pb.AuthRoleGetRequest.encode({ role }).finish();
    const response = await this.call('RoleGet', request).catch(tolerate('RoleNotFound'));
    return response === undefined ? [] : pb.AuthRoleGetResponse.decode(response).perm.map(rightOf);
  }

  async grantRight(role: string, right: KeyRight): Promise<void> {
    const request = pb.AuthRoleGrantPermissionRequest.encode({ name: role, perm: permissionOf(right) });
    await this.change('RoleGrantPermission', request.finish());
  }

  async revokeRight(role: string, right: KeyRight): Promise<void> {
    const { key, range_end } = permissionOf(right);
    const request = pb.AuthRoleRevokePermissionRequest.encode({ role, key, range_end });
    await this.change('RoleRevokePermission', request.finish(), 'PermissionNotGranted');
  }

  async enableAuthentication(): Promise<void> {
    await this.change('AuthEnable', new Uint8Array(0));
  }

  /**
   * These calls are no transactions, but each can be repeated. So a call that may have been lost is sent again.
   *
   * @param repeated the store's reason for rejecting the call if the first one was applied.
   */
  private async change(method: string, request: Uint8Array, ...repeated: ProtocolErrorName[]): Promise<void> {
    await this.writer.announce();
    await this.send(method, request).catch(async (error: unknown) => {
      if (classify(error) === 'permanent') throw error;
      await this.send(method, request).catch((cause: unknown) => {
        if (isRejection(cause, ...repeated)) return;
        const message = "the store's response was lost; check whether the user or role was changed";
        throw new CenterError({ code: 'unknown-outcome', message }, { cause });
      });
    });
    const progress = openRequest();
    if (progress !== undefined) progress.hasWritten = true;
  }

  private async send(method: string, request: Uint8Array): Promise<void> {
    await this.call(method, request).catch((error: unknown) => {
      if (classify(error) !== 'permanent') this.changed$.next();
      throw error;
    });
    this.changed$.next();
  }

  private call(method: string, request: Uint8Array): Promise<Uint8Array> {
    return this.member.call(`/etcdserverpb.Auth/${method}`, request);
  }
}

const accesses = {
  [Permission_Type.READ]: 'read',
  [Permission_Type.WRITE]: 'write',
  [Permission_Type.READWRITE]: 'readwrite',
  [Permission_Type.UNRECOGNIZED]: 'readwrite',
} as const;
const types = {
  read: Permission_Type.READ,
  write: Permission_Type.WRITE,
  readwrite: Permission_Type.READWRITE,
} as const;

/** Ranges that are neither one key nor a prefix are shown as the prefix that both ends share. */
export function rightOf({ permType, key, range_end }: authpb.Permission): KeyRight {
  const access = accesses[permType];
  const start = Buffer.from(key);
  if (range_end.length === 0) return { key: start.toString('utf8'), isPrefix: false, access };
  const end = Buffer.from(range_end);
  const isPrefix = end.equals(prefixEnd(start));
  const shared = isPrefix ? start : start.subarray(0, sharedLength(start, end));
  return { key: shared.toString('utf8').replace(/^\0$/, ''), isPrefix: true, access };
}

function permissionOf({ key, isPrefix, access }: KeyRight): authpb.Permission {
  const start = Buffer.from(key, 'utf8');
  // etcd has no empty key, so the range of all keys begins with a zero byte.
  const first = start.length === 0 ? Buffer.of(0) : start;
  return { permType: types[access], key: first, range_end: isPrefix ? prefixEnd(start) : Buffer.alloc(0) };
}

/** The least key that is greater than every key with this prefix. A zero byte stands for "no end". */
function prefixEnd(prefix: Buffer): Buffer {
  if (prefix.length === 0 || prefix.equals(Buffer.of(0))) return Buffer.of(0);
  // UTF-8 has no byte 0xff, so the last byte can always be raised.
  const end = Buffer.from(prefix);
  end[end.length - 1] = (end.at(-1) ?? 0) + 1;
  return end;
}

function sharedLength(a: Buffer, b: Buffer): number {
  let length = 0;
  while (length < a.length && a[length] === b[length]) length += 1;
  return length;
}
