import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { GrpcChannel } from '@conclave/grpc';
import { etcdserverpb as pb, withRandomPassword } from '@conclave/protocol';
import { expect, it, onTestFinished } from 'vitest';
import { startFixture } from '../behavior-fixture.js';

/** The user and the bcrypt cost of each hash in the write-ahead log, in order. A tag and a length precede a hash. */
function loggedCosts(dataDirectory: string): string[] {
  const segments = readdirSync(dataDirectory, { recursive: true, encoding: 'utf8' }).filter((name) =>
    name.endsWith('.wal'),
  );
  const log = segments
    .sort()
    .map((name) => readFileSync(join(dataDirectory, name), 'latin1'))
    .join('');
  return [...log.matchAll(/(root|shop@dev\/\w{6}).<\$2b\$(\d\d)\$/gs)].map(
    ([, user, cost]) => `${user} ${cost}`,
  );
}

it('hashes only the secrets that the center generates at the lowest cost', async () => {
  const { member, api: center } = await startFixture({ isOnDisk: true, flags: ['--bcrypt-cost=5'] });
  const channel = new GrpcChannel({ target: { host: '127.0.0.1', port: Number(new URL(member.url).port) } });
  onTestFinished(() => channel.close());
  const call = (method: string, request: Uint8Array): Promise<unknown> =>
    channel.unary(`/etcdserverpb.Auth/${method}`, request);
  const user = (name: string, password: string): Uint8Array =>
    pb.AuthUserAddRequest.encode(pb.AuthUserAddRequest.fromPartial({ name, password })).finish();
  await center.createEnv({ name: 'dev' });
  await center.createApp({ name: 'shop' });
  await center.createAdministrator({ password: 'the-password-of-root' });
  const kept = await center.createAppToken({ app: 'shop', env: 'dev', rights: [] });
  const changed = await center.createAppToken({ app: 'shop', env: 'dev', rights: [] });
  const chosen = 'as-long-as-a-secret-but-chosen-by-a-person0';
  const change = pb.AuthUserChangePasswordRequest.fromPartial({ name: changed.name, password: chosen });
  await call('UserChangePassword', pb.AuthUserChangePasswordRequest.encode(change).finish());
  await call('UserAdd', user('shop@dev/manual', chosen));
  await call('UserAdd', withRandomPassword(user('shop@dev/little', 'too-short-for-256-bits')));
  await call('AuthEnable', new Uint8Array(0));

  const logIn = (name: string, password: string): Promise<unknown> =>
    call('Authenticate', pb.AuthenticateRequest.encode({ name, password }).finish());
  await expect(logIn(kept.name, chosen)).rejects.toThrow('authentication failed');
  await logIn(kept.name, kept.token.split(':')[1]);
  await logIn(changed.name, chosen);
  expect(loggedCosts(member.dataDirectory)).toEqual([
    'root 05',
    `${kept.name} 04`,
    `${changed.name} 04`,
    `${changed.name} 05`,
    'shop@dev/manual 05',
    'shop@dev/little 05',
  ]);
});
