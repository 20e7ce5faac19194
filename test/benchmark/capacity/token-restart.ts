import { type ChildProcess, fork } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';
import { connect, type EphemeralKeyInfo } from 'node:tls';
import { CenterClient } from '@conclave/center-api';
import { createClient } from '@conclave/client';
import { type MemberCluster } from '../../members/member-cluster.js';
import { builtCheckout } from '../built-checkout.js';
import { type Limit } from '../cluster/limit.js';
import { trustingFetch } from '../latency/release-delays.js';
import { MixTarget } from '../mix/mix-target.js';
import { thousands } from '../report.js';
import { median } from '../rounds.js';
import { password } from '../secured-user.js';
import { withBusyLoops } from './busy-loops.js';
import { type HoldersRequest } from './lock-holders.js';

const place = { env: 'prod', app: 'shop' };
const root = { name: 'root', password };
const defaultTtlMs = 15_000;
const holderProcesses = 4;
const keyPrefix = 'benchmark/';
/** This share of the tokens starts with a slow hash, as earlier releases have stored it. */
const olderShare = 0.15;

const restarts: Readonly<Record<string, (cluster: MemberCluster) => Promise<void>>> = {
  'a rolling restart with pauses of 10 s': (cluster) => restartInTurn(cluster, 10_000),
  'a rolling restart without pauses': (cluster) => restartInTurn(cluster, 0),
  'a restart of all members at once': restartAtOnce,
};

interface RestartSetting {
  readonly tokens: number;
  readonly tls: boolean;
  readonly rounds: number;
  /** Selects the restarts whose name contains it. */
  readonly shape: string;
  /** The number of processes that compete for the CPU from a restart until the locks are counted. */
  readonly busyLoops: number;
  /** The built checkout whose members and SDK are measured. */
  readonly build: string;
}

interface Loss {
  readonly lost: number;
  readonly seconds: number;
}

/** Restarts three members while each client holds one lock with an app token of its own. */
export async function measureTokenRestart(setting: RestartSetting): Promise<Limit[]> {
  const { tokens, tls, rounds, shape, busyLoops, build } = setting;
  const names = Object.keys(restarts).filter((name) => name.includes(shape));
  if (names.length === 0)
    throw new Error(`--shape: pass a part of one of: ${Object.keys(restarts).join('; ')}`);
  if (!Number.isInteger(tokens) || tokens < 1) throw new Error('--tokens: pass a positive integer');
  if (!Number.isInteger(busyLoops) || busyLoops < 0)
    throw new Error('--busy-loops: pass 0 or a positive integer');
  const { program, sdkUrl } = builtCheckout(build);
  const target = await MixTarget.start('conclave', { members: 3, tls, peerTls: tls, asUser: true, program });
  const { cluster } = target;
  const processes: ChildProcess[] = [];
  try {
    if (tls) process.stdout.write(`Key exchange: ${await keyExchangeOf(target)}\n\n`);
    const created = await createTokens(target, tokens);
    const options = { ...target.clientOptions, endpoints: cluster.urls, keyPrefix };
    for (let index = 0; index < holderProcesses; index++) {
      const own = created.filter((_, at) => at % holderProcesses === index);
      const child = fork(new URL('lock-holders.js', import.meta.url), [sdkUrl]);
      processes.push(child);
      await ask([child], { kind: 'connect', options, tokens: own });
    }
    const limits: Limit[] = [];
    for (const name of names) {
      const losses: Loss[] = [];
      while (losses.length < rounds)
        losses.push(
          await lostIn(`${name}, round ${losses.length + 1}`, processes, busyLoops, () =>
            restarts[name](cluster),
          ),
        );
      limits.push(limitOf(`lost in ${name}, of ${thousands(tokens)} with one app token each`, losses));
    }
    return limits;
  } finally {
    for (const child of processes) child.kill();
    await target.remove();
  }
}

/** The system's OpenSSL configuration selects the key exchange, which determines the cost of a handshake. */
async function keyExchangeOf({ cluster, caFile }: MixTarget): Promise<string> {
  const [{ host, clientPort: port }] = cluster.members;
  const socket = connect({ host, port, ca: readFileSync(caFile) });
  await once(socket, 'secureConnect');
  const { name = 'unknown' } = socket.getEphemeralKeyInfo() as EphemeralKeyInfo;
  socket.destroy();
  return name;
}

/** Resolves with the number of locks that the processes have lost. */
async function ask(processes: readonly ChildProcess[], request: HoldersRequest): Promise<number> {
  let lost = 0;
  for (const response of processes.map((child) => responseOf(child, request))) lost += await response;
  return lost;
}

function responseOf(child: ChildProcess, request: HoldersRequest): Promise<number> {
  return new Promise((resolve, reject) => {
    const onExit = (): void => reject(new Error('a process of lock holders has ended; see its output above'));
    child.once('exit', onExit).once('message', (lost: number) => {
      child.off('exit', onExit);
      resolve(lost);
    });
    child.send(request);
  });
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
  processes: readonly ChildProcess[],
  busyLoops: number,
  restart: () => Promise<void>,
): Promise<Loss> {
  process.stderr.write(`  acquiring the locks before ${what}\n`);
  await ask(processes, { kind: 'acquire', prefix: what });
  const seconds = await withBusyLoops(busyLoops, async () => {
    const stoppedAt = performance.now();
    await restart();
    const restartMs = performance.now() - stoppedAt;
    // A lock that is held one TTL later has been renewed by the new processes.
    await delay(defaultTtlMs);
    return restartMs / 1_000;
  });
  const lost = await ask(processes, { kind: 'release' });
  process.stderr.write(`  ${thousands(lost)} lost; the restart took ${seconds.toFixed(1)} s\n`);
  return { lost, seconds };
}

function limitOf(name: string, losses: readonly Loss[]): Limit {
  const lost = losses.map((each) => each.lost);
  const seconds = median(losses.map((each) => each.seconds));
  const note = `by round: ${lost.join(', ')}; a restart took ${seconds.toFixed(1)} s`;
  return { name: `${name}, worst round`, unit: 'locks', value: Math.max(...lost), atMost: 0, note };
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
