import { Buffer, isUtf8 } from 'node:buffer';
import { authpb } from '@conclave/protocol';
import { Chains } from '../engine/apply/chains.js';
import {
  byBytes,
  encodeAccount,
  type Permission,
  type PermissionType,
  type Role,
  type User,
} from '../engine/auth/account.js';
import { AuthState } from '../engine/auth/auth-state.js';
import { type Backend } from '../engine/backend/backend.js';
import { type BoltRow, keyBytesMax } from './bolt-format.js';
import { type BoltReader } from './bolt-reader.js';
import { type BoltWriter } from './bolt-writer.js';
import { Bucket, decodeCounter, encodeCounter, InvalidRow, RowName } from './etcd-schema.js';

/** Indexed by authpb.Permission_Type. */
const permissionTypes: readonly PermissionType[] = ['read', 'write', 'readwrite'];

/** Copies users, roles and the authentication state. Both servers store bcrypt hashes, so passwords carry over. */
export function importAccounts(bolt: BoltReader, backend: Backend): void {
  const rows = bolt.namedRows(Bucket.auth);
  const revision = Math.max(1, decodeCounter(rows.get(RowName.authRevision)));
  const isEnabled = rows.get(RowName.authEnabled)?.[0] === 1;
  const auth = new AuthState(backend);
  for (const { value } of bolt.rows(Bucket.roles)) auth.setRole(roleOf(decoded(authpb.Role, value)));
  for (const { value } of bolt.rows(Bucket.users))
    auth.setUser(userOf(decoded(authpb.User, value), revision));
  // Releases without authentication must reject this store instead of serving it to everyone.
  if (auth.takeConcerned() !== undefined) new Chains(backend).raiseFormat(2);
  // The setters above counted revisions of their own. Signed tokens carry etcd's.
  backend.put('meta', 'auth/state', encodeAccount({ isEnabled, revision }));
}

export function exportAccounts(auth: AuthState, bolt: BoltWriter): void {
  bolt.addBucket(Bucket.auth, [
    { key: Buffer.from(RowName.authEnabled), value: Buffer.of(auth.isEnabled ? 1 : 0) },
    { key: Buffer.from(RowName.authRevision), value: encodeCounter(auth.revision) },
  ]);
  bolt.addBucket(
    Bucket.users,
    auth.userNames.map((name) => userRow(auth.user(name)!)),
  );
  bolt.addBucket(
    Bucket.roles,
    auth.roleNames.map((name) => roleRow(auth.role(name)!)),
  );
}

function decoded<T>(codec: { decode(bytes: Uint8Array): T }, bytes: Buffer): T {
  try {
    return codec.decode(bytes);
  } catch (cause) {
    throw new InvalidRow('a user or role is malformed', { cause });
  }
}

function nameOf(bytes: Buffer): string {
  if (isUtf8(bytes)) return bytes.toString('utf8');
  throw new InvalidRow(`the user or role name with the bytes ${bytes.toString('hex', 0, 64)} is not UTF-8`);
}

/** @param since etcd rejects tokens from before its last auth revision, and they must stay invalid. */
function userOf({ name, password, roles, options }: authpb.User, since: number): User {
  const hasPassword = options?.no_password !== true && password.length > 0;
  return {
    name: nameOf(name),
    password: hasPassword ? password.toString('latin1') : undefined,
    roles: [...roles].sort(byBytes),
    since,
  };
}

function roleOf({ name, keyPermission }: authpb.Role): Role {
  const sorted = keyPermission.toSorted((a, b) => a.key.compare(b.key) || a.range_end.compare(b.range_end));
  const permissions: Permission[] = [];
  for (const { key, range_end: end, permType } of sorted) {
    const range = { key: key.toString('latin1'), rangeEnd: end.toString('latin1') };
    let type = permissionTypes[permType];
    if (type === undefined) throw new InvalidRow('a permission has an unknown type');
    // etcd can hold several permissions for one range, and grants their union.
    const last = permissions.at(-1);
    if (last?.key === range.key && last.rangeEnd === range.rangeEnd) {
      permissions.pop();
      if (last.type !== type) type = 'readwrite';
    }
    permissions.push({ ...range, type });
  }
  return { name: nameOf(name), permissions };
}

function keyOf(name: string): Buffer {
  const key = Buffer.from(name, 'utf8');
  if (key.length > 0 && key.length <= keyBytesMax) return key;
  throw new InvalidRow(`a user or role name has ${key.length} bytes, and etcd supports 1 to ${keyBytesMax}`);
}

function userRow({ name, password, roles }: User): BoltRow {
  const key = keyOf(name);
  const user = {
    name: key,
    password: Buffer.from(password ?? '', 'latin1'),
    roles: [...roles],
    options: { no_password: password === undefined },
  };
  return { key, value: Buffer.from(authpb.User.encode(user).finish()) };
}

function roleRow({ name, permissions }: Role): BoltRow {
  const key = keyOf(name);
  const keyPermission = permissions.map((permission) => ({
    permType: permissionTypes.indexOf(permission.type),
    key: Buffer.from(permission.key, 'latin1'),
    range_end: Buffer.from(permission.rangeEnd, 'latin1'),
  }));
  return { key, value: Buffer.from(authpb.Role.encode({ name: key, keyPermission }).finish()) };
}
