import { createClient } from '@conclave/client';
import { grpcTransportOver } from '@conclave/client/internal';
import { GrpcChannel, GrpcError, nodeRuntime } from '@conclave/grpc';
import { etcdserverpb as pb } from '@conclave/protocol';
import { clusterSourcePaths } from '../../apps/center/src/fleet/cluster/cluster-source.js';
import { EndpointSource } from '../../apps/center/src/fleet/cluster/endpoint-source.js';
import { loginRejectionsPath } from '../../apps/center/src/identity/token/login-rejections.js';
import { memberKeyringsPath } from '../../apps/center/src/pipeline/keys/member-keyring.js';
import { failureOfCall } from '../../apps/center/src/platform/member/member-calls.js';
import { StoreUsers } from '../../apps/center/src/platform/member/store-users.js';
import { StoreWriter } from '../../apps/center/src/platform/store/store-writer.js';
import { type Member } from '../../apps/center/src/platform/runtime/runtime.js';
import { startEmbedded } from '../../apps/server/src/embed.js';
import { rolesOf, teamNames } from './team.js';

export const password = 'correct horse battery';

/** Each team has a second user, for reviews and for requests that end sessions. */
const roles: Readonly<Record<string, readonly string[]>> = {
  root: ['root'],
  roleless: [],
  'group:everyone': [],
  ...Object.fromEntries(teamNames.map((name) => [`person:${name}`, []])),
  ...Object.fromEntries(
    teamNames.flatMap((name) => [name, `${name}2`, `group:${name}`].map((user) => [user, rolesOf(name)])),
  ),
};

/** What the member's monitor would report after a wrong password for each team's token. */
const rejections = teamNames.map((name) => ({
  user: `${name}-app@prod/aaaaaa`,
  count: 1,
  firstAt: 1,
  lastAt: 1,
  addresses: [],
}));

export interface Users {
  readonly member: Member;
  close(): Promise<void>;
}

/** Starts a real member with authentication. It holds the users and roles, and the center calls it as root. */
export async function startUsers(): Promise<Users> {
  const embedded = await startEmbedded({ options: { bcryptCost: '4' } });
  const runtime = { ...nodeRuntime, connect: () => embedded.connect() };
  const channel = new GrpcChannel({ target: { host: 'member', port: 2379 } }, runtime);
  const client = createClient({
    endpoints: ['member:2379'],
    transport: grpcTransportOver(runtime),
    auth: { username: 'root', password },
  });
  // The member's monitor serves only its own center.
  const cluster = new EndpointSource(client.cluster, () => 1);
  let metadata = {};
  const member: Member = {
    isPresent: true,
    call: async (path, request) => {
      if (path === clusterSourcePaths.observe) return Buffer.from(JSON.stringify(await cluster.observe()));
      if (path === clusterSourcePaths.metrics) return Buffer.from(JSON.stringify(await cluster.metrics()));
      if (path === memberKeyringsPath) return Buffer.from('[]');
      if (path === loginRejectionsPath) return Buffer.from(JSON.stringify(rejections));
      try {
        const { message } = await channel.unary(path, request, { timeoutMs: 60_000, metadata });
        // A real center's connection is privileged whether or not authentication is enabled.
        if (path.endsWith('/AuthDisable')) metadata = {};
        if (path.endsWith('/AuthEnable')) metadata = { token: await rootToken(member) };
        return message;
      } catch (error) {
        throw error instanceof GrpcError ? failureOfCall(error) : error;
      }
    },
  };
  await createUsers(new StoreUsers(member, new StoreWriter(client, () => 0)));
  const close = async (): Promise<void> => {
    await Promise.all([client.close(), channel.close()]);
    await embedded.stop();
  };
  return { member, close };
}

async function rootToken(member: Member): Promise<string> {
  const login = pb.AuthenticateRequest.encode({ name: 'root', password }).finish();
  return pb.AuthenticateResponse.decode(await member.call('/etcdserverpb.Auth/Authenticate', login)).token;
}

async function createUsers(users: StoreUsers): Promise<void> {
  for (const role of new Set(Object.values(roles).flat())) await users.addRole(role);
  for (const [name, granted] of Object.entries(roles)) {
    await users.addUser(name, name.includes(':') ? undefined : password);
    for (const role of granted) await users.grantRole(name, role);
  }
  // The route that delivers configuration checks key permissions, like those of an app token.
  for (const name of teamNames) {
    for (const path of [`${name}-app`, 'platform/common']) {
      const right = { key: `/conclave/config/prod/${path}/`, isPrefix: true, access: 'read' } as const;
      await users.grantRight(rolesOf(name)[0], right);
    }
  }
  await users.enableAuthentication();
}
