import { Buffer } from 'node:buffer';
import {
  accountspb,
  authpb,
  etcdserverpb as pb,
  hasRandomPassword,
  ProtocolError,
  WireWriter,
} from '@conclave/protocol';
import { permissionOf } from '../../apply/commands/auth.js';
import { CommandKind } from '../../apply/command.js';
import { type Permission } from '../../auth/account.js';
import { type NeededAccess } from '../../auth/access-check.js';
import { type AuthState } from '../../auth/auth-state.js';
import { type Caller } from '../../auth/caller.js';
import { authenticateMethod } from './authenticate.js';
import { changeAccounts, checkName, withHash } from './change-accounts.js';
import { decodeRequest } from '../decode.js';
import { type Method } from '../method.js';
import { type MethodAccess, type MethodDefinition } from '../method-definition.js';
import { type MemberComponents } from '../member-components.js';
import { answer, answerLinearizably, unary } from '../unary.js';

/** Computes the fields of a response after its header. */
type Fields = (auth: AuthState, request: Uint8Array) => Uint8Array;

/** The Auth service (etcd v3, "Auth"): users, roles, and whether they count. */
export const authMethods: readonly MethodDefinition[] = [
  change('AuthEnable', 'enable', CommandKind.AuthEnable, (bytes) =>
    decodeRequest(pb.AuthEnableRequest, bytes),
  ),
  change('AuthDisable', 'disable', CommandKind.AuthDisable, (bytes) =>
    decodeRequest(pb.AuthDisableRequest, bytes),
  ),
  read('AuthStatus', 'status', 'nothing', (auth) =>
    new WireWriter(16).bool(2, auth.isEnabled).uint(3, auth.revision).take(),
  ),
  method('Authenticate', 'authenticate', 'nothing', authenticateMethod),
  {
    ...method('DescribeUser', '', 'administrator', describeUserMethod),
    path: '/conclave.v1.Accounts/DescribeUser',
    json: [],
    needsLeader: false,
    onLearner: true,
    outOfService: 'own center',
  },
  method('UserAdd', 'user/add', 'administrator', (parts) =>
    unary((bytes, reply, context) => {
      const request = decodeRequest(pb.AuthUserAddRequest, bytes);
      checkName(request.name, 'UserEmpty');
      const stored = pb.AuthUserAddRequest.fromPartial({ name: request.name, options: request.options });
      const encode = (hashedPassword: string): Uint8Array =>
        pb.AuthUserAddRequest.encode({ ...stored, hashedPassword }).finish();
      if (request.options?.no_password === true)
        return changeAccounts(parts, context, CommandKind.UserAdd, encode(''), reply);
      withHash(parts, { ...request, isRandom: hasRandomPassword(bytes) }, reply, (hash) =>
        changeAccounts(parts, context, CommandKind.UserAdd, encode(hash), reply),
      );
    }),
  ),
  read('UserGet', 'user/get', ownUserOrAdministrator, (auth, bytes) => {
    const user = auth.user(decodeRequest(pb.AuthUserGetRequest, bytes).name);
    if (user === undefined) throw ProtocolError.of('UserNotFound');
    return names(user.roles);
  }),
  read('UserList', 'user/list', 'administrator', (auth) => names(auth.userNames)),
  change('UserDelete', 'user/delete', CommandKind.UserDelete, (bytes) =>
    decodeRequest(pb.AuthUserDeleteRequest, bytes),
  ),
  method('UserChangePassword', 'user/changepw', 'administrator', (parts) =>
    unary((bytes, reply, context) => {
      const request = decodeRequest(pb.AuthUserChangePasswordRequest, bytes);
      const { name } = request;
      withHash(parts, request, reply, (hashedPassword) => {
        const stored = pb.AuthUserChangePasswordRequest.fromPartial({ name, hashedPassword });
        const payload = pb.AuthUserChangePasswordRequest.encode(stored).finish();
        changeAccounts(parts, context, CommandKind.UserChangePassword, payload, reply);
      });
    }),
  ),
  change('UserGrantRole', 'user/grant', CommandKind.UserGrantRole, (bytes) =>
    decodeRequest(pb.AuthUserGrantRoleRequest, bytes),
  ),
  change('UserRevokeRole', 'user/revoke', CommandKind.UserRevokeRole, (bytes) =>
    decodeRequest(pb.AuthUserRevokeRoleRequest, bytes),
  ),
  change('RoleAdd', 'role/add', CommandKind.RoleAdd, (bytes) =>
    checkName(decodeRequest(pb.AuthRoleAddRequest, bytes).name, 'RoleEmpty'),
  ),
  read('RoleGet', 'role/get', ownRoleOrAdministrator, (auth, bytes) => {
    const role = auth.role(decodeRequest(pb.AuthRoleGetRequest, bytes).role);
    if (role === undefined) throw ProtocolError.of('RoleNotFound');
    const writer = new WireWriter();
    for (const permission of role.permissions)
      writer.message(2, authpb.Permission.encode(permissionMessage(permission)).finish());
    return writer.take();
  }),
  read('RoleList', 'role/list', 'administrator', (auth) => names(auth.roleNames)),
  change('RoleDelete', 'role/delete', CommandKind.RoleDelete, (bytes) =>
    decodeRequest(pb.AuthRoleDeleteRequest, bytes),
  ),
  change('RoleGrantPermission', 'role/grant', CommandKind.RoleGrantPermission, (bytes) =>
    permissionOf(decodeRequest(pb.AuthRoleGrantPermissionRequest, bytes).perm),
  ),
  change('RoleRevokePermission', 'role/revoke', CommandKind.RoleRevokePermission, (bytes) =>
    decodeRequest(pb.AuthRoleRevokePermissionRequest, bytes),
  ),
];

function describeUserMethod(parts: MemberComponents): Method {
  return unary((bytes, reply) => {
    const request = Uint8Array.from(bytes);
    const { linearizable } = decodeRequest(accountspb.DescribeUserRequest, request);
    (linearizable ? answerLinearizably : answer)(parts, reply, () =>
      describeUser(parts.machine.auth, request),
    );
  });
}

/** Everything that the config center needs to know about a user, in one answer. */
function describeUser(auth: AuthState, request: Uint8Array): Uint8Array {
  const user = auth.user(decodeRequest(accountspb.DescribeUserRequest, request).name);
  const writer = new WireWriter().bool(2, auth.isEnabled).bool(3, user !== undefined);
  for (const role of user?.roles ?? []) writer.string(4, role);
  return writer
    .uint(5, user?.since ?? 0)
    .uint(6, auth.revision)
    .take();
}

function method(
  name: string,
  json: string,
  access: MethodAccess,
  create: MethodDefinition['create'],
): MethodDefinition {
  return {
    path: `/etcdserverpb.Auth/${name}`,
    json: [`auth/${json}`],
    onLearner: false,
    inDoubt: false,
    needsLeader: true,
    access,
    create,
  };
}

/** A method that proposes the request as it came. `check` throws a ProtocolError when it is wrong. */
function change(
  name: string,
  json: string,
  kind: CommandKind,
  check: (request: Uint8Array) => unknown,
): MethodDefinition {
  return method(name, json, 'administrator', (parts) =>
    unary((bytes, reply, context) => {
      check(bytes);
      changeAccounts(parts, context, kind, Uint8Array.from(bytes), reply);
    }),
  );
}

/** A method that answers from the replicated state, when the member is up to date. */
function read(name: string, json: string, access: MethodAccess, fieldsOf: Fields): MethodDefinition {
  return method(name, json, access, (parts) =>
    unary((bytes, reply) => {
      const request = Uint8Array.from(bytes);
      answerLinearizably(parts, reply, () => fieldsOf(parts.machine.auth, request));
    }),
  );
}

function ownUserOrAdministrator(bytes: Uint8Array, caller: Caller): NeededAccess {
  return decodeRequest(pb.AuthUserGetRequest, bytes).name === caller.name ? 'user' : 'administrator';
}

function ownRoleOrAdministrator(
  bytes: Uint8Array,
  caller: Caller,
  { machine }: MemberComponents,
): NeededAccess {
  const { role } = decodeRequest(pb.AuthRoleGetRequest, bytes);
  return machine.auth.user(caller.name)?.roles.includes(role) === true ? 'user' : 'administrator';
}

/** Field 2 of several responses: a list of names. */
function names(list: readonly string[]): Uint8Array {
  const writer = new WireWriter();
  for (const name of list) writer.string(2, name);
  return writer.take();
}

const types = {
  read: authpb.Permission_Type.READ,
  write: authpb.Permission_Type.WRITE,
  readwrite: authpb.Permission_Type.READWRITE,
};

export function permissionMessage({ key, rangeEnd, type }: Permission): authpb.Permission {
  return {
    permType: types[type],
    key: Buffer.from(key, 'latin1'),
    range_end: Buffer.from(rangeEnd, 'latin1'),
  };
}
