import { GrpcChannel } from '@conclave/grpc';
import { etcdserverpb as pb } from '@conclave/protocol';
import { type MemberProcess } from '../../members/member-process.js';

interface Codec<T> {
  fromPartial(fields: never): T;
  encode(message: T): { finish(): Uint8Array };
}

type Request = readonly [method: string, message: Uint8Array];

const request = <T>(method: string, codec: Codec<T>, fields: Partial<NoInfer<T>>): Request => [
  method,
  codec.encode(codec.fromPartial(fields as never)).finish(),
];

const leases = [11n, 222n, 3_333n, 44_444n, 555_555n];
const users = ['alice', 'shop@prod/abc123'];
const everything = { key: Buffer.of(0), range_end: Buffer.of(0) };
const compactRevision = 100n;
/** The last ones are too long for LMDB's keys. */
const keys = Array.from({ length: 150 }, (_, at) =>
  Buffer.from(`orders/${at}`.padEnd(at < 147 ? 0 : 1_905, 'x')),
);

/** Fills every table, with old versions, deleted keys and a compaction. */
export const writes: readonly Request[] = [
  // Longer leases would get checkpoints, which change their rows.
  ...leases.map((ID) => request('Lease/LeaseGrant', pb.LeaseGrantRequest, { ID, TTL: 290n })),
  ...[...keys.slice(0, 30), ...keys, ...keys.slice(0, 30)].map((key, at) =>
    request('KV/Put', pb.PutRequest, { key, value: Buffer.from(`value ${at}`), lease: leases[at % 15] }),
  ),
  request('KV/DeleteRange', pb.DeleteRangeRequest, { key: keys[40], range_end: keys[49] }),
  request('KV/Compact', pb.CompactionRequest, { revision: compactRevision, physical: true }),
  request('Auth/RoleAdd', pb.AuthRoleAddRequest, { name: 'reader' }),
  request('Auth/RoleGrantPermission', pb.AuthRoleGrantPermissionRequest, {
    name: 'reader',
    perm: { permType: 0, ...everything },
  }),
  ...users.flatMap((name) => [
    request('Auth/UserAdd', pb.AuthUserAddRequest, { name, password: 'a-long-password' }),
    request('Auth/UserGrantRole', pb.AuthUserGrantRoleRequest, { user: name, role: 'reader' }),
  ]),
];

export const renewals = leases.map((ID) => request('Lease/LeaseKeepAlive', pb.LeaseKeepAliveRequest, { ID }));

export const reads: readonly Request[] = [
  request('KV/Range', pb.RangeRequest, everything),
  request('KV/Range', pb.RangeRequest, { ...everything, revision: compactRevision }),
  request('Maintenance/Hash', pb.HashRequest, {}),
  request('Cluster/MemberList', pb.MemberListRequest, {}),
  request('Auth/RoleGet', pb.AuthRoleGetRequest, { role: 'reader' }),
  ...users.map((name) => request('Auth/UserGet', pb.AuthUserGetRequest, { name })),
  ...keys.map((key) => request('KV/Range', pb.RangeRequest, { key, serializable: true })),
];

/** Adds the responses to `responses`, without their headers. Rejects at the first error. */
export async function send(
  { host, clientPort: port }: MemberProcess,
  requests: readonly Request[],
  responses: string[] = [],
): Promise<void> {
  const channel = new GrpcChannel({ target: { host, port } });
  try {
    for (const [method, bytes] of requests) {
      const { message } = await channel.unary(`/etcdserverpb.${method}`, bytes);
      responses.push(Buffer.from(message.subarray(2 + message[1])).toString('hex'));
    }
  } finally {
    await channel.close();
  }
}
