import { CenterClient } from '@conclave/center-api';
import { type ConclaveClient } from '@conclave/client';
import { fleetNamespace } from '../center/fleet.js';
import { prepareReleases } from '../center/release-times.js';
import { credentialsOf, trustingFetch } from '../latency/release-delays.js';
import { median } from '../rounds.js';
import { password } from '../secured-user.js';
import {
  type ClusterSecurity,
  type ClusterTarget,
  eventually,
  pause,
  withCluster,
} from './cluster-target.js';
import { putUntilLaterTerm, sdkPut } from './failover.js';
import { type Limit } from './limit.js';

const { app, env, namespace } = fleetNamespace;
const instancesPerMember = 4;
/** Instances are idle for at least this long before a freeze, and for up to twice as long. */
const idleMs = 2_000;

interface Delays {
  readonly write: number;
  readonly release: number;
}

/**
 * Freezes the leader with SIGSTOP, which leaves its connections open as a dead machine does. Every member has a
 * writing client and idle instances. The release is published through a follower right after the election.
 */
export function measureFrozenLeader(freezes: number, security?: ClusterSecurity): Promise<Limit[]> {
  return withCluster(async (cluster) => {
    const center = centerAt(cluster, cluster.members[0].url);
    await prepareReleases(center);
    const auth =
      cluster.token === undefined
        ? 'none'
        : credentialsOf((await center.createAppToken({ app, env, rights: [] })).token);
    const config = { app, env, cache: false, environment: {} } as const;
    const all: Delays[] = [];
    for (let freeze = 1; freeze <= freezes; freeze++) {
      const writers = cluster.members.map((member) => cluster.client(member));
      const instances = cluster.members.flatMap((member) =>
        Array.from({ length: instancesPerMember }, (_, at) =>
          cluster.client(member, { auth, config: { ...config, instanceId: `${member.name}-${at}` } }),
        ),
      );
      try {
        const delays = await freezeLeader(cluster, writers, instances);
        all.push(delays);
        process.stderr.write(
          `  freeze ${freeze}/${freezes}: write ${delays.write.toFixed(0)} ms, release ${delays.release.toFixed(0)} ms\n`,
        );
      } finally {
        await Promise.all([...writers, ...instances].map((client) => client.close({ drain: 100 })));
      }
      await cluster.caughtUp();
    }
    return [
      limitOf(
        'next write of the slowest client',
        all.map(({ write }) => write),
        3_000,
      ),
      limitOf(
        'release in the slowest idle instance',
        all.map(({ release }) => release),
        4_000,
      ),
    ];
  }, security);
}

function limitOf(name: string, times: readonly number[], atMost: number): Limit {
  const note = `${times.length} freezes; ${Math.min(...times).toFixed(0)} to ${Math.max(...times).toFixed(0)}`;
  return { name: `leader frozen, ${name}, median`, unit: 'ms', value: median(times), atMost, note };
}

export function centerAt({ token, caFile }: ClusterTarget, url: string): CenterClient {
  return new CenterClient({
    url,
    author: { kind: 'person', name: 'root' },
    ...(token === undefined ? {} : { user: { name: 'root', password } }),
    ...(caFile === undefined ? {} : { fetch: trustingFetch(caFile) }),
  });
}

async function freezeLeader(
  cluster: ClusterTarget,
  writers: readonly ConclaveClient[],
  instances: readonly ConclaveClient[],
): Promise<Delays> {
  const sentAt = Date.now();
  const arrivals = new Map<ConclaveClient, number>();
  for (const client of instances)
    client.config.document$(namespace).subscribe(({ tree }) => {
      if (tree['sentAt'] === sentAt && !arrivals.has(client)) arrivals.set(client, performance.now());
    });
  await Promise.all([...writers, ...instances].map((client) => client.ready()));
  const { leader, followers, term } = await cluster.roles();
  for (const clients of [writers, instances])
    if (!clients.some((client) => endpointOf(client) === leader.url))
      throw new Error('no client is connected to the leader');
  const center = centerAt(cluster, followers[0].url);
  await center.editDraft(fleetNamespace, { set: { sentAt } });
  await pause(idleMs * (1 + Math.random()));
  const isOver = { value: false };
  const written = writers.map((client) => putUntilLaterTerm(() => sdkPut(client), term, isOver));
  await pause(100);
  process.kill(leader.pid, 'SIGSTOP');
  const frozenAt = performance.now();
  try {
    if ((await Promise.race(written)) < frozenAt)
      throw new Error('the leader changed before the freeze; repeat the run on an idle machine');
    await center.release({ env, documents: [{ app, namespace }] });
    await eventually('every instance has the release', () =>
      Promise.resolve(arrivals.size === instances.length || undefined),
    );
    return {
      write: Math.max(...(await Promise.all(written))) - frozenAt,
      release: Math.max(...arrivals.values()) - frozenAt,
    };
  } finally {
    isOver.value = true;
    process.kill(leader.pid, 'SIGCONT');
  }
}

function endpointOf(client: ConclaveClient): string | undefined {
  let endpoint: string | undefined;
  client.connection$
    .subscribe((state) => (endpoint = state.kind === 'connected' ? state.endpoint : undefined))
    .unsubscribe();
  return endpoint;
}
