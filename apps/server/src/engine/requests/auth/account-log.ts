import { Buffer } from 'node:buffer';
import { authpb, etcdserverpb as pb, GrpcStatus } from '@conclave/protocol';
import { CommandKind } from '../../apply/command.js';
import { type LogFields, type Logger } from '../../platform/logger.js';
import { type Reply, type RequestCaller } from '../method.js';

type Description = readonly [message: string, fieldsOf: (payload: Uint8Array) => LogFields];

/** The fields are listed one by one, so that neither a password nor its hash can reach the log. */
const descriptions: Partial<Record<CommandKind, Description>> = {
  [CommandKind.AuthEnable]: ['enabled authentication', () => ({})],
  [CommandKind.AuthDisable]: ['disabled authentication', () => ({})],
  [CommandKind.UserAdd]: ['added a user', (bytes) => ({ user: pb.AuthUserAddRequest.decode(bytes).name })],
  [CommandKind.UserDelete]: [
    'deleted a user',
    (bytes) => ({ user: pb.AuthUserDeleteRequest.decode(bytes).name }),
  ],
  [CommandKind.UserChangePassword]: [
    'changed the password of a user',
    (bytes) => ({ user: pb.AuthUserChangePasswordRequest.decode(bytes).name }),
  ],
  [CommandKind.UserGrantRole]: [
    'granted a role to a user',
    (bytes) => {
      const { user, role } = pb.AuthUserGrantRoleRequest.decode(bytes);
      return { user, role };
    },
  ],
  [CommandKind.UserRevokeRole]: [
    'revoked a role from a user',
    (bytes) => {
      const { name, role } = pb.AuthUserRevokeRoleRequest.decode(bytes);
      return { user: name, role };
    },
  ],
  [CommandKind.RoleAdd]: ['added a role', (bytes) => ({ role: pb.AuthRoleAddRequest.decode(bytes).name })],
  [CommandKind.RoleDelete]: [
    'deleted a role',
    (bytes) => ({ role: pb.AuthRoleDeleteRequest.decode(bytes).role }),
  ],
  [CommandKind.RoleGrantPermission]: [
    'granted a permission to a role',
    (bytes) => {
      const { name, perm = authpb.Permission.fromPartial({}) } =
        pb.AuthRoleGrantPermissionRequest.decode(bytes);
      return {
        role: name,
        permission: authpb.Permission_Type[perm.permType].toLowerCase(),
        ...rangeOf(perm),
      };
    },
  ],
  [CommandKind.RoleRevokePermission]: [
    'revoked a permission from a role',
    (bytes) => {
      const request = pb.AuthRoleRevokePermissionRequest.decode(bytes);
      return { role: request.role, ...rangeOf(request) };
    },
  ],
};

/**
 * Wraps the reply to a change of users or roles, so that the change is logged with its caller. Only the member that
 * received the request logs it: it alone knows the client's address, and replaying the WAL then logs nothing twice.
 */
export function withAccountLog(
  logger: Logger,
  context: RequestCaller,
  kind: CommandKind,
  payload: Uint8Array,
  reply: Reply,
): Reply {
  const description = descriptions[kind];
  if (description === undefined) throw new Error(`command ${kind} is not a change of users or roles`);
  const [message, fieldsOf] = description;
  // The connection may be closed by the time of the reply.
  const fields = { audit: 'auth', ...fieldsOf(payload), ...callerOf(context) };
  return (error, response) => {
    if (error === undefined) logger.info(message, fields);
    else if (error.code === GrpcStatus.Unavailable || error.code === GrpcStatus.DeadlineExceeded)
      logger.warn('a change of users or roles may have been applied', {
        ...fields,
        change: message,
        error: error.message,
      });
    reply(error, response);
  };
}

function callerOf({ caller, address, isOwn, consoleUser }: RequestCaller): LogFields {
  if (isOwn === true) return { by: consoleUser, address, via: 'config center' };
  return { by: caller?.kind === 'user' && caller.name !== '' ? caller.name : undefined, address };
}

/** Keys can be as large as a request. */
const keyBytesMax = 1_024;

function rangeOf({ key, range_end: end }: Pick<authpb.Permission, 'key' | 'range_end'>): LogFields {
  const text = (bytes: Uint8Array): string => Buffer.from(bytes.subarray(0, keyBytesMax)).toString('utf8');
  return { key: text(key), 'range-end': end.length === 0 ? undefined : text(end) };
}
