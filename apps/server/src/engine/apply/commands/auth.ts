import { Buffer } from 'node:buffer';
import { authpb, etcdserverpb as pb, ProtocolError } from '@conclave/protocol';
import {
  byBytes,
  type Permission,
  type PermissionType,
  type Role,
  rootRole,
  rootUser,
  type User,
} from '../../auth/account.js';
import { type AuthState } from '../../auth/auth-state.js';
import { callerOf, CommandKind, commandPayload } from '../command.js';
import { answered } from '../effect.js';
import { type CommandDefinition, applying, type CommandTarget } from './command-definition.js';

/** The traits of all commands that change users, roles, or whether authentication is on. */
const change = {
  takesSpace: false,
  // An administrator must be able to log in and to disarm the alarm.
  isRefusedWhenCorrupt: false,
  access: 'administrator',
  proposer: 'any member',
  isOfFormat2: true,
} as const;

const bcryptHashLength = 60;

function encodeLoginIndex(index: number): Uint8Array {
  const body = Buffer.alloc(8);
  body.writeBigUInt64BE(BigInt(index));
  return body;
}

/** The log entry of a login, from its result. */
export function decodeLoginIndex(body: Uint8Array): number {
  return Number(Buffer.from(body).readBigUInt64BE());
}

/** Makes a command that changes users and roles, and answers without fields. */
function changing<T>(
  decoder: { decode(bytes: Uint8Array): T },
  perform: (auth: AuthState, request: T) => void,
): CommandDefinition {
  const apply = applying(decoder, ({ auth, store }: CommandTarget, request: T) => {
    perform(auth, request);
    return answered(store);
  });
  return { ...change, apply };
}

/** Commands about users and roles, with the rules of etcd. */
export const authCommands = {
  [CommandKind.AuthEnable]: changing(pb.AuthEnableRequest, enable),
  [CommandKind.AuthDisable]: changing(pb.AuthDisableRequest, (auth) => {
    if (auth.isEnabled) auth.setEnabled(false);
  }),
  [CommandKind.Login]: {
    ...change,
    access: 'user',
    // The result has the index of the entry, which is the second half of a simple token.
    apply: ({ auth, store, loggedIn }, { data, index }) => {
      if (!auth.isEnabled) throw ProtocolError.of('AuthNotEnabled');
      const payload = commandPayload(data);
      if (payload.length === bcryptHashLength)
        auth.rehash(callerOf(data).name, Buffer.from(payload).toString('latin1'));
      else if (payload.length > 0) loggedIn(payload, index, callerOf(data));
      return answered(store, encodeLoginIndex(index));
    },
  },
  [CommandKind.UserAdd]: changing(pb.AuthUserAddRequest, (auth, { name, hashedPassword, options }) => {
    if (auth.user(name) !== undefined) throw ProtocolError.of('UserAlreadyExist');
    const password = options?.no_password === true ? undefined : hashedPassword;
    auth.setUser({ name, password, roles: [], since: auth.revision + 1 });
  }),
  [CommandKind.UserDelete]: changing(pb.AuthUserDeleteRequest, (auth, { name }) => {
    if (auth.isEnabled && name === rootUser) throw ProtocolError.of('InvalidAuthMgmt');
    auth.deleteUser(userOf(auth, name).name);
  }),
  [CommandKind.UserChangePassword]: changing(
    pb.AuthUserChangePasswordRequest,
    (auth, { name, hashedPassword: password }) => {
      auth.setUser({ ...userOf(auth, name), password, since: auth.revision + 1 });
    },
  ),
  [CommandKind.UserGrantRole]: changing(pb.AuthUserGrantRoleRequest, (auth, { user: name, role }) => {
    const user = userOf(auth, name);
    if (role !== rootRole) roleOf(auth, role);
    if (!user.roles.includes(role)) auth.setUser({ ...user, roles: [...user.roles, role].sort(byBytes) });
  }),
  [CommandKind.UserRevokeRole]: changing(pb.AuthUserRevokeRoleRequest, (auth, { name, role }) => {
    if (auth.isEnabled && name === rootUser && role === rootRole) throw ProtocolError.of('InvalidAuthMgmt');
    const user = userOf(auth, name);
    if (!user.roles.includes(role)) throw ProtocolError.of('RoleNotGranted');
    auth.setUser({ ...user, roles: user.roles.filter((other) => other !== role) });
  }),
  [CommandKind.RoleAdd]: changing(pb.AuthRoleAddRequest, (auth, { name }) => {
    if (auth.role(name) !== undefined) throw ProtocolError.of('RoleAlreadyExist');
    auth.setRole({ name, permissions: [] });
  }),
  [CommandKind.RoleDelete]: changing(pb.AuthRoleDeleteRequest, (auth, { role }) => {
    if (auth.isEnabled && role === rootRole) throw ProtocolError.of('InvalidAuthMgmt');
    auth.deleteRole(roleOf(auth, role).name);
  }),
  [CommandKind.RoleGrantPermission]: changing(pb.AuthRoleGrantPermissionRequest, (auth, { name, perm }) => {
    const role = roleOf(auth, name);
    const granted = permissionOf(perm);
    const others = role.permissions.filter((other) => !isSameRange(other, granted));
    auth.setRole({ ...role, permissions: [...others, granted].sort(byRange) });
  }),
  [CommandKind.RoleRevokePermission]: changing(pb.AuthRoleRevokePermissionRequest, (auth, request) => {
    const role = roleOf(auth, request.role);
    const revoked = { key: request.key.toString('latin1'), rangeEnd: request.range_end.toString('latin1') };
    const permissions = role.permissions.filter((other) => !isSameRange(other, revoked));
    if (permissions.length === role.permissions.length) throw ProtocolError.of('PermissionNotGranted');
    auth.setRole({ ...role, permissions });
  }),
} satisfies Partial<Record<CommandKind, CommandDefinition>>;

/** @throws ProtocolError RootUserNotExist, RootRoleNotExist */
function enable(auth: AuthState): void {
  if (auth.isEnabled) return;
  const root = auth.user(rootUser);
  if (root === undefined) throw ProtocolError.of('RootUserNotExist');
  if (!root.roles.includes(rootRole)) throw ProtocolError.of('RootRoleNotExist');
  auth.setEnabled(true);
}

/** @throws ProtocolError UserNotFound */
function userOf(auth: AuthState, name: string): User {
  const user = auth.user(name);
  if (user === undefined) throw ProtocolError.of('UserNotFound');
  return user;
}

/** @throws ProtocolError RoleNotFound */
function roleOf(auth: AuthState, name: string): Role {
  const role = auth.role(name);
  if (role === undefined) throw ProtocolError.of('RoleNotFound');
  return role;
}

const types: Readonly<Record<number, PermissionType>> = {
  [authpb.Permission_Type.READ]: 'read',
  [authpb.Permission_Type.WRITE]: 'write',
  [authpb.Permission_Type.READWRITE]: 'readwrite',
};

/** @throws ProtocolError PermissionNotGiven, InvalidAuthMgmt */
export function permissionOf(permission: authpb.Permission | undefined): Permission {
  if (permission === undefined) throw ProtocolError.of('PermissionNotGiven');
  const { key, range_end: end, permType } = permission;
  const isAllAbove = end.length === 1 && end[0] === 0;
  const isRange = key.length > 0 && (end.length === 0 || isAllAbove || key.compare(end) < 0);
  const type = types[permType];
  if (!isRange || type === undefined) throw ProtocolError.of('InvalidAuthMgmt');
  return { key: key.toString('latin1'), rangeEnd: end.toString('latin1'), type };
}

function isSameRange(a: Pick<Permission, 'key' | 'rangeEnd'>, b: typeof a): boolean {
  return a.key === b.key && a.rangeEnd === b.rangeEnd;
}

function byRange(a: Permission, b: Permission): number {
  if (a.key !== b.key) return a.key < b.key ? -1 : 1;
  return a.rangeEnd < b.rangeEnd ? -1 : 1;
}
