import { setTimeout as delay } from 'node:timers/promises';
import { CenterClient } from '@conclave/center-api';
import { type ConclaveClient, createClient, type LockHandle } from '@conclave/client';
import { type MemberCluster } from '../../members/member-cluster.js';
import { type Limit } from '../cluster/limit.js';
import { trustingFetch } from '../latency/release-delays.js';
import { MixTarget } from '../mix/mix-target.js';
import { thousands } from '../report.js';
import { password } from '../secured-user.js';

const place = { env: 'prod', app: 'shop' };
const root = { name: 'root', password };
const defaultTtlMs = 15_000;
const keyPrefix = 'benchmark/';
/** This share of the tokens starts with the slow hash of earlier releases. */
const olderShare = 0.15;

/** Restarts three members while each client holds one lock with an app token of its own. */
export async function measureTokenRestart(tokens: number, tls: boolean): Promise<Limit[]> {
  if (!Number.isInteger(tokens) || tokens < 1) throw new Error('--tokens: pass a positive integer');
  const target = await MixTarget.start('conclave', { members: 3, tls, asUser: true });
  const { cluster } = target;
  const clients: ConclaveClient[] = [];
  try {
    for (const token of await createTokens(target, tokens)) {
      const [username, secret] = token.split(':');
      const client = createClient({
        ...target.clientOptions,
        endpoints: cluster.urls,
        keyPrefix,
        auth: { username, password: secret },
        // Every client would report the outage.
        onWarning: () => undefined,
      });
      clients.push(client);
    }
    return [
      await lostIn('a rolling restart with pauses of 10 s', clients, () => restartInTurn(cluster, 10_000)),
      await lostIn('a rolling restart without pauses', clients, () => restartInTurn(cluster, 0)),
      await lostIn('a restart of all members at once', clients, () => restartAtOnce(cluster)),
    ];
  } finally {
    await Promise.all(clients.map((client) => client.close()));
    await target.remove();
  }
}

async function restartInTurn({ members }: MemberCluster, pauseMs: number): Promise<void> {
  for (const member of members) {
    if (member !== members[0]) await delay(pauseMs);
    await member.stop();
    await member.start();
  }
}

async function restartAtOnce(cluster: MemberCluster): Promise<void> {
  await Promise.all(cluster.members.map((member) => member.stop('SIGKILL')));
  await cluster.start();
}

async function lostIn(
  what: string,
  clients: readonly ConclaveClient[],
  restart: () => Promise<void>,
): Promise<Limit> {
  process.stderr.write(`  acquiring ${thousands(clients.length)} locks before ${what}\n`);
  const locks: LockHandle[] = [];
  for (const client of clients)
    locks.push(await client.locks.mutex(`${what}/${locks.length}`).acquire({ wait: '30s' }));
  const stoppedAt = performance.now();
  await restart();
  const seconds = (performance.now() - stoppedAt) / 1_000;
  // A lock that is held one TTL later has been renewed by the new processes.
  await delay(defaultTtlMs);
  const lost = locks.filter((lock) => !lock.isHeld()).length;
  for (const lock of locks) await lock.release();
  return {
    name: `lost in ${what}, of ${thousands(locks.length)} with one app token each`,
    unit: 'locks',
    value: lost,
    atMost: 0,
    note: `the restart took ${seconds.toFixed(1)} s`,
  };
}

/** Also enables authentication. */
async function createTokens(target: MixTarget, count: number): Promise<string[]> {
  await target.logIn();
  const center = new CenterClient({
    url: target.url,
    ...(target.tls && { fetch: trustingFetch(target.caFile) }),
    author: { kind: 'program', name: 'benchmark' },
    user: root,
  });
  await center.createEnv({ name: place.env });
  await center.createApp({ name: place.app });
  const rights = [{ key: keyPrefix, isPrefix: true, access: 'readwrite' as const }];
  const tokens: string[] = [];
  let requested = 0;
  const create = async (): Promise<void> => {
    while (requested++ < count) tokens.push((await center.createAppToken({ ...place, rights })).token);
  };
  await Promise.all(Array.from({ length: 10 }, create));
  await using admin = createClient({ ...target.clientOptions, auth: { username: root.name, password } });
  for (const token of tokens.slice(0, count * olderShare)) {
    const [name, secret] = token.split(':');
    await admin.cluster.call('userChangePassword', { name, password: secret, hashedPassword: '' });
  }
  return tokens;
}
