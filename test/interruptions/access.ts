import { type ConclaveClient, isConclaveError } from '@conclave/client';
import { authpb, etcdserverpb as pb } from '@conclave/protocol';

export const rootLogin = { username: 'root', password: 'root-password' } as const;
export const applicationLogin = { username: 'shop', password: 'shop-password' } as const;

const role = 'all-keys';
const everyKey = { key: Buffer.of(0), range_end: Buffer.of(0) };

/** A retry after an unknown outcome may find its change already made. */
async function idempotent(change: Promise<unknown>): Promise<void> {
  try {
    await change;
  } catch (error) {
    const isMade = isConclaveError(error) && /AlreadyExist|NotGranted/.test(error.reason ?? '');
    if (!isMade) throw error;
  }
}

export async function enableAuthentication({ cluster }: ConclaveClient): Promise<void> {
  for (const { username: name, password } of [rootLogin, applicationLogin])
    await idempotent(cluster.call('userAdd', pb.AuthUserAddRequest.create({ name, password })));
  for (const name of ['root', role]) await idempotent(cluster.call('roleAdd', { name }));
  const perm = { ...everyKey, permType: authpb.Permission_Type.READWRITE };
  await cluster.call('roleGrantPermission', { name: role, perm });
  await cluster.call('userGrantRole', { user: rootLogin.username, role: 'root' });
  await cluster.call('authEnable', pb.AuthEnableRequest.create());
}

export async function grantAccess({ cluster }: ConclaveClient): Promise<void> {
  await cluster.call('userGrantRole', { user: applicationLogin.username, role });
}

export function denyAccess({ cluster }: ConclaveClient): Promise<void> {
  return idempotent(cluster.call('userRevokeRole', { name: applicationLogin.username, role }));
}

/** Setting a password invalidates the user's tokens, even if it is the same password. */
export async function expireTokens({ cluster }: ConclaveClient): Promise<void> {
  const { username: name, password } = applicationLogin;
  await cluster.call('userChangePassword', pb.AuthUserChangePasswordRequest.create({ name, password }));
}
