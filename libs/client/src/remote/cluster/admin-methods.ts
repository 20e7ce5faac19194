import { etcdserverpb as pb } from '@conclave/protocol';
import { type MessageCodec } from '../connection/caller.js';
import { method } from '../connection/method.js';

/** The request and response of each method of etcd's Cluster, Maintenance and Auth services. */
export interface AdminMessages {
  memberList: [pb.MemberListRequest, pb.MemberListResponse];
  memberAdd: [pb.MemberAddRequest, pb.MemberAddResponse];
  memberRemove: [pb.MemberRemoveRequest, pb.MemberRemoveResponse];
  memberUpdate: [pb.MemberUpdateRequest, pb.MemberUpdateResponse];
  memberPromote: [pb.MemberPromoteRequest, pb.MemberPromoteResponse];
  alarm: [pb.AlarmRequest, pb.AlarmResponse];
  status: [pb.StatusRequest, pb.StatusResponse];
  defragment: [pb.DefragmentRequest, pb.DefragmentResponse];
  hashKv: [pb.HashKVRequest, pb.HashKVResponse];
  moveLeader: [pb.MoveLeaderRequest, pb.MoveLeaderResponse];
  authEnable: [pb.AuthEnableRequest, pb.AuthEnableResponse];
  authDisable: [pb.AuthDisableRequest, pb.AuthDisableResponse];
  authStatus: [pb.AuthStatusRequest, pb.AuthStatusResponse];
  userAdd: [pb.AuthUserAddRequest, pb.AuthUserAddResponse];
  userGet: [pb.AuthUserGetRequest, pb.AuthUserGetResponse];
  userList: [pb.AuthUserListRequest, pb.AuthUserListResponse];
  userDelete: [pb.AuthUserDeleteRequest, pb.AuthUserDeleteResponse];
  userChangePassword: [pb.AuthUserChangePasswordRequest, pb.AuthUserChangePasswordResponse];
  userGrantRole: [pb.AuthUserGrantRoleRequest, pb.AuthUserGrantRoleResponse];
  userRevokeRole: [pb.AuthUserRevokeRoleRequest, pb.AuthUserRevokeRoleResponse];
  roleAdd: [pb.AuthRoleAddRequest, pb.AuthRoleAddResponse];
  roleGet: [pb.AuthRoleGetRequest, pb.AuthRoleGetResponse];
  roleList: [pb.AuthRoleListRequest, pb.AuthRoleListResponse];
  roleDelete: [pb.AuthRoleDeleteRequest, pb.AuthRoleDeleteResponse];
  roleGrantPermission: [pb.AuthRoleGrantPermissionRequest, pb.AuthRoleGrantPermissionResponse];
  roleRevokePermission: [pb.AuthRoleRevokePermissionRequest, pb.AuthRoleRevokePermissionResponse];
}

export type AdminMethod = keyof AdminMessages;

type AdminCodec<M extends AdminMethod> = MessageCodec<AdminMessages[M][0], AdminMessages[M][1]>;

const cluster = '/etcdserverpb.Cluster/';
const maintenance = '/etcdserverpb.Maintenance/';
const auth = '/etcdserverpb.Auth/';

const codecs: { readonly [M in AdminMethod]: AdminCodec<M> } = {
  memberList: method(`${cluster}MemberList`, 'read', pb.MemberListRequest, pb.MemberListResponse),
  memberAdd: method(`${cluster}MemberAdd`, 'write', pb.MemberAddRequest, pb.MemberAddResponse),
  memberRemove: method(`${cluster}MemberRemove`, 'write', pb.MemberRemoveRequest, pb.MemberRemoveResponse),
  memberUpdate: method(`${cluster}MemberUpdate`, 'write', pb.MemberUpdateRequest, pb.MemberUpdateResponse),
  memberPromote: method(
    `${cluster}MemberPromote`,
    'write',
    pb.MemberPromoteRequest,
    pb.MemberPromoteResponse,
  ),
  alarm: method(`${maintenance}Alarm`, 'harmless', pb.AlarmRequest, pb.AlarmResponse),
  status: method(`${maintenance}Status`, 'read', pb.StatusRequest, pb.StatusResponse),
  defragment: method(`${maintenance}Defragment`, 'harmless', pb.DefragmentRequest, pb.DefragmentResponse),
  hashKv: method(`${maintenance}HashKV`, 'read', pb.HashKVRequest, pb.HashKVResponse),
  moveLeader: method(`${maintenance}MoveLeader`, 'write', pb.MoveLeaderRequest, pb.MoveLeaderResponse),
  authEnable: method(`${auth}AuthEnable`, 'write', pb.AuthEnableRequest, pb.AuthEnableResponse),
  authDisable: method(`${auth}AuthDisable`, 'write', pb.AuthDisableRequest, pb.AuthDisableResponse),
  authStatus: method(`${auth}AuthStatus`, 'read', pb.AuthStatusRequest, pb.AuthStatusResponse),
  userAdd: method(`${auth}UserAdd`, 'write', pb.AuthUserAddRequest, pb.AuthUserAddResponse),
  userGet: method(`${auth}UserGet`, 'read', pb.AuthUserGetRequest, pb.AuthUserGetResponse),
  userList: method(`${auth}UserList`, 'read', pb.AuthUserListRequest, pb.AuthUserListResponse),
  userDelete: method(`${auth}UserDelete`, 'write', pb.AuthUserDeleteRequest, pb.AuthUserDeleteResponse),
  userChangePassword: method(
    `${auth}UserChangePassword`,
    'write',
    pb.AuthUserChangePasswordRequest,
    pb.AuthUserChangePasswordResponse,
  ),
  userGrantRole: method(
    `${auth}UserGrantRole`,
    'write',
    pb.AuthUserGrantRoleRequest,
    pb.AuthUserGrantRoleResponse,
  ),
  userRevokeRole: method(
    `${auth}UserRevokeRole`,
    'write',
    pb.AuthUserRevokeRoleRequest,
    pb.AuthUserRevokeRoleResponse,
  ),
  roleAdd: method(`${auth}RoleAdd`, 'write', pb.AuthRoleAddRequest, pb.AuthRoleAddResponse),
  roleGet: method(`${auth}RoleGet`, 'read', pb.AuthRoleGetRequest, pb.AuthRoleGetResponse),
  roleList: method(`${auth}RoleList`, 'read', pb.AuthRoleListRequest, pb.AuthRoleListResponse),
  roleDelete: method(`${auth}RoleDelete`, 'write', pb.AuthRoleDeleteRequest, pb.AuthRoleDeleteResponse),
  roleGrantPermission: method(
    `${auth}RoleGrantPermission`,
    'write',
    pb.AuthRoleGrantPermissionRequest,
    pb.AuthRoleGrantPermissionResponse,
  ),
  roleRevokePermission: method(
    `${auth}RoleRevokePermission`,
    'write',
    pb.AuthRoleRevokePermissionRequest,
    pb.AuthRoleRevokePermissionResponse,
  ),
};

/** Undefined for an unknown name, which plain JavaScript can pass. */
export function adminCodec<M extends AdminMethod>(name: M): AdminCodec<M> | undefined {
  return Object.hasOwn(codecs, name) ? codecs[name] : undefined;
}
