import { authpb, etcdserverpb as pb } from '@conclave/protocol';

export const password = 'the-password-of-a-benchmark';
const permissions = 20;

/** Calls a method of a member with an encoded request. */
export type Call = (path: string, message: Uint8Array) => Promise<Uint8Array>;

/**
 * Enables authentication, with a user who has 20 permissions. One of them is for all keys below `folder`. Returns the
 * user's token.
 */
export async function secure(call: Call, folder: string): Promise<string> {
  const auth = (name: string, message: { finish(): Uint8Array }): Promise<Uint8Array> =>
    call(`/etcdserverpb.Auth/${name}`, message.finish());
  for (const name of ['root', 'app']) {
    await auth(
      'UserAdd',
      pb.AuthUserAddRequest.encode(pb.AuthUserAddRequest.fromPartial({ name, password })),
    );
  }
  await auth('UserGrantRole', pb.AuthUserGrantRoleRequest.encode({ user: 'root', role: 'root' }));
  await auth('RoleAdd', pb.AuthRoleAddRequest.encode({ name: 'app' }));
  for (let at = 0; at < permissions; at++) {
    const prefix = at === 0 ? folder : `other/${at}`;
    const perm = {
      permType: authpb.Permission_Type.READWRITE,
      key: Buffer.from(`${prefix}/`),
      range_end: Buffer.from(`${prefix}0`),
    };
    await auth('RoleGrantPermission', pb.AuthRoleGrantPermissionRequest.encode({ name: 'app', perm }));
  }
  await auth('UserGrantRole', pb.AuthUserGrantRoleRequest.encode({ user: 'app', role: 'app' }));
  await auth('AuthEnable', pb.AuthEnableRequest.encode({}));
  return logIn(call);
}

/** Returns a new token of a user that `secure` has created. */
export async function logIn(call: Call, name: 'app' | 'root' = 'app'): Promise<string> {
  const request = pb.AuthenticateRequest.encode({ name, password }).finish();
  const answer = await call('/etcdserverpb.Auth/Authenticate', request);
  return pb.AuthenticateResponse.decode(answer).token;
}
