import { CenterClient } from '@conclave/center-api';
import { type ConclaveClient } from '@conclave/client';
import { fleetNamespace } from '../latency/fleet.js';
import { prepareReleases } from '../latency/release-times.js';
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
/** A process has stopped this long after SIGSTOP. */
const signalMs = 20;

type Role = 'leader' | 'follower';

const limitsMs = {
  leader: { write: 3_000, release: 4_000 },
  follower: { write: 3_000, release: 5_000 },
} as const;

interface Delays {
  readonly write: number;
  readonly release: number;
}

/**
 * Freezes a member with SIGSTOP, which leaves its connections open as a dead machine does. Every member has a
 * writing client and idle instances. The release is published through another member as soon as that accepts writes.
 */
export function measureFrozenMember(
  role: Role,
  freezes: number,
  security?: ClusterSecurity,
): Promise<Limit[]> {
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
      const writers = cluster.members.map((member) => cluster.client(member, { keyPrefix: 'benchmark/' }));
      const instances = cluster.members.flatMap((member) =>
        Array.from({ length: instancesPerMember }, (_, at) =>
          cluster.client(member, { auth, config: { ...config, instanceId: `${member.name}-${at}` } }),
        ),
      );
      try {
        const delays = await freezeMember(cluster, role, writers, instances);
        all.push(delays);
        process.stderr.write(
          `  ${role} freeze ${freeze}/${freezes}: write ${delays.write.toFixed(0)} ms, release ${delays.release.toFixed(0)} ms\n`,
        );
      } finally {
        await Promise.all([...writers, ...instances].map((client) => client.close({ drain: 100 })));
      }
      await cluster.caughtUp();
    }
    return [
      limitOf(
        `${role} frozen, next ${role === 'leader' ? 'write' : 'lock'} of the slowest client`,
        all.map(({ write }) => write),
        limitsMs[role].write,
      ),
      limitOf(
        `${role} frozen, release in the slowest idle instance`,
        all.map(({ release }) => release),
        limitsMs[role].release,
      ),
    ];
  }, security);
}

function limitOf(name: string, times: readonly number[], atMost: number): Limit {
  const note = `${times.length} freezes; ${Math.min(...times).toFixed(0)} to ${Math.max(...times).toFixed(0)}`;
  return { name: `${name}, median`, unit: 'ms', value: median(times), atMost, note };
}

export function centerAt({ token, caFile }: ClusterTarget, url: string): CenterClient {
  return new CenterClient({
    url,
    author: { kind: 'person', name: 'root' },
    ...(token === undefined ? {} : { user: { name: 'root', password } }),
    ...(caFile === undefined ? {} : { fetch: trustingFetch(caFile) }),
  });
}

async function freezeMember(
  cluster: ClusterTarget,
  role: Role,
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
  const frozen = role === 'leader' ? leader : followers[1];
  for (const clients of [writers, instances])
    if (!clients.some((client) => endpointOf(client) === frozen.url))
      throw new Error(`no client is connected to the ${role}`);
  const center = centerAt(cluster, followers[0].url);
  await center.editDraft(fleetNamespace, { set: { sentAt } });
  await pause(idleMs * (1 + Math.random()));
  const isOver = { value: false };
  let frozenAt = Infinity;
  const written = writers.map((client, at) =>
    role === 'leader'
      ? putUntilLaterTerm(() => sdkPut(client), term, isOver)
      : lockUntil(client, `frozen/${at}`, (startedAt) => startedAt > frozenAt + signalMs || isOver.value),
  );
  await pause(100);
  process.kill(frozen.pid, 'SIGSTOP');
  frozenAt = performance.now();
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
    process.kill(frozen.pid, 'SIGCONT');
  }
}

/** Acquires and releases a lock in a loop. Resolves with the time of the first acquisition that counts. */
async function lockUntil(
  client: ConclaveClient,
  name: string,
  counts: (startedAt: number) => boolean,
): Promise<number> {
  for (;;) {
    const isLast = counts(performance.now());
    const acquiredAt = await client.locks.mutex(name).run(() => Promise.resolve(performance.now()));
    if (isLast) return acquiredAt;
  }
}

function endpointOf(client: ConclaveClient): string | undefined {
  let endpoint: string | undefined;
  client.connection$
    .subscribe((state) => (endpoint = state.kind === 'connected' ? state.endpoint : undefined))
    .unsubscribe();
  return endpoint;
}
