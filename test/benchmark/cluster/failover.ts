import { type ConclaveClient } from '@conclave/client';
import { etcdserverpb } from '@conclave/protocol';
import { median } from '../rounds.js';
import { logIn } from '../secured-user.js';
import { type ClusterSecurity, type ClusterTarget, pause, withCluster } from './cluster-target.js';
import { type Limit } from './limit.js';

const key = Buffer.from('benchmark/failover');
const value = Buffer.alloc(256, 0x64);
const putRequest = etcdserverpb.PutRequest.fromPartial({ key, value });
const putMessage = etcdserverpb.PutRequest.encode(putRequest).finish();
/** The pause between two puts of a client, which should notice answers but not load the machine. */
const betweenPutsMs = 2;
/** Writes run for this long before a kill, plus a random part of a heartbeat interval. */
const steadyMs = 50;
const heartbeatMs = 100;
const targetMs = 300;

/**
 * Kills the leader with SIGKILL repeatedly. Measures the milliseconds until a put is acknowledged in a later
 * term, for a client of our SDK that was connected to the leader, and for clients that try every member all
 * the time. The killed member has caught up again before the next kill.
 */
export function measureFailover(kills: number, security?: ClusterSecurity): Promise<Limit[]> {
  return withCluster(async (cluster) => {
    const sdk: number[] = [];
    const raw: number[] = [];
    for (let kill = 0; kill < kills; kill++) {
      const one = await killLeader(cluster);
      sdk.push(one.sdk);
      raw.push(one.raw);
      process.stderr.write(
        `  kill ${kill + 1}/${kills}: SDK ${one.sdk.toFixed(0)} ms, any member ${one.raw.toFixed(0)} ms\n`,
      );
    }
    return [
      ...limitsOf('leader killed, next write of the SDK', sdk),
      ...limitsOf('leader killed, next write through any member', raw),
    ];
  }, security);
}

function limitsOf(name: string, times: readonly number[]): Limit[] {
  const sorted = [...times].sort((a, b) => a - b);
  const at = (share: number): string => sorted[Math.floor(sorted.length * share)].toFixed(0);
  const note = `${times.length} kills; fastest ${at(0)}, quartiles ${at(0.25)} and ${at(0.75)}`;
  return [
    { name: `${name}, median`, unit: 'ms', value: median(times), atMost: targetMs, note },
    {
      name: `${name}, worst`,
      unit: 'ms',
      value: Math.max(...times),
      atMost: targetMs,
      note: '',
    },
  ];
}

async function killLeader(cluster: ClusterTarget): Promise<{ sdk: number; raw: number }> {
  const { leader, followers, term } = await cluster.roles();
  const client = cluster.client(leader);
  await sdkPut(client);
  // A long run would outlast one token.
  if (cluster.token !== undefined)
    cluster.token = await logIn((path, message) => cluster.channel(leader).call(path, message));
  const isOver = { value: false };
  const sdkSeen = putUntilLaterTerm(() => sdkPut(client), term, isOver);
  const rawSeen = followers.map((member) => putUntilLaterTerm(() => rawPut(cluster, member), term, isOver));
  await pause(steadyMs + Math.random() * heartbeatMs);
  const killedAt = performance.now();
  const ended = leader.stop('SIGKILL');
  const [sdk, raw] = await Promise.all([sdkSeen, Promise.race(rawSeen)]);
  isOver.value = true;
  await Promise.all([ended, ...rawSeen]);
  await client.close({ drain: 100 });
  // Unlike `cluster.restart`, this does not load the HTTP application, which takes most of a restart.
  await leader.start();
  await cluster.caughtUp();
  return { sdk: sdk - killedAt, raw: raw - killedAt };
}

/**
 * Puts one key after the other, and repeats failed puts. Resolves with the time of the first acknowledgement
 * in a later term.
 */
export async function putUntilLaterTerm(
  put: () => Promise<bigint>,
  term: bigint,
  isOver: { readonly value: boolean },
): Promise<number> {
  for (;;) {
    const answered = await put().catch(() => 0n);
    if (answered > term || isOver.value) return performance.now();
    await pause(betweenPutsMs);
  }
}

export async function sdkPut(client: ConclaveClient): Promise<bigint> {
  return (await client.store.put(putRequest)).header!.raft_term;
}

async function rawPut(
  cluster: ClusterTarget,
  member: Parameters<ClusterTarget['channel']>[0],
): Promise<bigint> {
  const answer = await cluster.channel(member).call('/etcdserverpb.KV/Put', putMessage, cluster.token);
  return etcdserverpb.PutResponse.decode(answer).header!.raft_term;
}
