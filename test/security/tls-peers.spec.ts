import { copyFileSync, mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type ClientTlsOptions, nodeRuntime } from '@conclave/grpc';
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import { silentLogger } from '../../apps/server/src/engine/wal/wal-fixture.js';
import { optionsFrom } from '../../apps/server/src/options/server-options.js';
import { openDiskHome } from '../../apps/server/src/start/member-home.js';
import { optionsDisk } from '../../apps/server/src/start/options-disk.js';
import { type Server } from '../../apps/server/src/start/server.js';
import { TlsContext } from '../../apps/server/src/start/tls-context.js';
import { type KeyPair, TestAuthority } from '../e2e/grpc-interop/certificates.js';
import { freePorts } from '../members/member-process.js';
import { TlsListener } from './tls-listener.js';
import { installPair, startMember } from './tls-member.js';

const folder = mkdtempSync(join(tmpdir(), 'conclave-tls-peers-'));
const lists = join(folder, 'lists.pem');
let authority: TestAuthority;

beforeAll(() => {
  for (const name of ['trusted', 'other']) mkdirSync(join(folder, name));
  authority = new TestAuthority(join(folder, 'trusted'));
});
afterAll(() => rmSync(folder, { recursive: true }));

/** Starts a member of a cluster whose other members are at these URLs. */
async function startBeside(others: Readonly<Record<string, string>>): Promise<Server> {
  const peer = `https://127.0.0.1:${(await freePorts(1))[0]}`;
  const [peerCertFile, peerKeyFile] = installPair(folder, 'own', authority.issue('own'));
  const client = 'http://127.0.0.1:0';
  const cluster = Object.entries({ own: peer, ...others }).map(([name, url]) => `${name}=${url}`);
  const flags = {
    ...{ name: 'own', dataDir: join(folder, 'data'), initialCluster: cluster.join(',') },
    ...{ listenClientUrls: client, advertiseClientUrls: client },
    ...{ listenPeerUrls: peer, initialAdvertisePeerUrls: peer, peerCertFile, peerKeyFile },
    ...{ peerTrustedCaFile: authority.certificatePath, peerCrlFile: lists, peerCertAllowedCn: 'member' },
  };
  return startMember(flags, openDiskHome);
}

/** Issues a certificate with the common name that members have. */
const issue = (options: Parameters<TestAuthority['issue']>[1] = {}): KeyPair =>
  authority.issue('member', options);

/** Lets no network timer of a member fire while `isWaiting` is true. */
function holdTimers(isWaiting: () => boolean): Disposable {
  const after = nodeRuntime.after.bind(nodeRuntime);
  return vi.spyOn(nodeRuntime, 'after').mockImplementation((delayMs, callback) => {
    const fire = (): void => {
      if (isWaiting()) timer = after(delayMs, fire);
      else callback();
    };
    let timer = after(delayMs, fire);
    return { cancel: () => timer.cancel() };
  });
}

it('a member speaks to another one only if its certificate is valid, allowed and not revoked', async () => {
  const revoked = issue();
  copyFileSync(authority.revoke('member'), lists);
  const pairs = {
    revoked,
    expired: issue({ days: -1 }),
    elsewhere: issue({ names: 'DNS:other.example' }),
    client: issue({ uses: 'clientAuth' }),
    stranger: authority.issue('stranger'),
    foreign: new TestAuthority(join(folder, 'other')).issue('member'),
    friend: issue(),
  };
  const { friend, ...refused } = Object.fromEntries(
    await Promise.all(
      Object.entries(pairs).map(async ([name, pair]) => [name, await TlsListener.start(pair)] as const),
    ),
  ) as Record<keyof typeof pairs, TlsListener>;
  const others = { friend, ...refused };
  // The member gives its first connections a second, which a busy machine can need for the handshakes.
  using _ = holdTimers(() => Object.values(others).some(({ outcomes }) => outcomes.length === 0));
  const member = await startBeside(
    Object.fromEntries(Object.entries(others).map(([name, { url }]) => [name, url])),
  );
  // The first connection asks for the members of the cluster. Those behind it are for messages.
  for (const other of Object.values(others)) await other.connections(2);
  const outcomes = Object.entries(others).map(([name, each]) => [name, [...new Set(each.outcomes)]]);
  expect(Object.fromEntries(outcomes)).toEqual({
    friend: ['spoke'],
    ...Object.fromEntries(Object.keys(refused).map((name) => [name, ['left']])),
  });
  await member.stop();
  for (const other of Object.values(others)) other.close();
});

/** A connection to a program, as members make it. Resolves when it ends. */
function connectTo({ url }: TlsListener, tls: ClientTlsOptions): Promise<void> {
  const { hostname: host, port } = new URL(url);
  const pipe = nodeRuntime.connect({ host, port: Number(port), tls });
  return new Promise((closed) => {
    const nothing = (): void => undefined;
    const onOpen = (): void => void pipe.write([Buffer.from('hello')]);
    pipe.handler = { onOpen, onBytes: nothing, onDrain: nothing, onEnd: nothing, onClose: () => closed() };
  });
}

it('a member leaves another one whose certificate is revoked while they are connected, and nobody else', async () => {
  const former = await TlsListener.start(issue());
  copyFileSync(authority.revoke('member'), join(folder, 'later.pem'));
  const friend = await TlsListener.start(issue());
  copyFileSync(authority.revoke('stranger'), lists);
  const [peerCertFile, peerKeyFile] = installPair(folder, 'own', authority.issue('own'));
  const peerTrustedCaFile = authority.certificatePath;
  const { options } = optionsFrom(
    {
      listenPeerUrls: 'https://127.0.0.1:0',
      peerCertFile,
      peerKeyFile,
      peerTrustedCaFile,
      peerCrlFile: lists,
    },
    optionsDisk,
  );
  const context = await TlsContext.forPeers(options, silentLogger);
  const left = connectTo(former, context.connect());
  const kept = connectTo(friend, context.connect());
  await Promise.all([former.connections(1), friend.connections(1)]);
  expect([...former.outcomes, ...friend.outcomes]).toEqual(['spoke', 'spoke']);
  copyFileSync(join(folder, 'later.pem'), lists);
  await context.reload();
  await left;
  expect(friend.sockets.size).toBe(1);
  for (const each of [former, friend]) each.close();
  await kept;
});
