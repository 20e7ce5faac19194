import { type CenterClient } from '@conclave/center-api';
import {
  type ClientOptions,
  type ConclaveClient,
  grpcTransport,
  type Transport,
  type TransportFactory,
} from '@conclave/client';
import { type ClusterSecurity, type ClusterTarget, pause, withCluster } from '../cluster/cluster-target.js';
import { centerAt } from '../cluster/frozen-member.js';
import { type Limit } from '../cluster/limit.js';
import { cpuTimeOf } from '../cpu-time.js';
import { credentialsOf } from '../latency/release-delays.js';
import { ratioRowTable } from '../ratio-row.js';
import { limitTable, thousands } from '../report.js';
import { alternate } from '../rounds.js';

const env = 'prod';
const namespace = 'billing';
const waveSize = 25;
/** Two keepalive intervals, and ten probe intervals. */
const idleSeconds = 20;

/** The instances of one app, in this process. */
class Fleet implements AsyncDisposable {
  private readonly clients: ConclaveClient[] = [];
  private receivedBytes = 0;
  private version = 0;
  private readonly center: CenterClient;

  constructor(
    private readonly cluster: ClusterTarget,
    private readonly app: string,
  ) {
    this.center = centerAt(cluster, cluster.members[0].url);
  }

  async start(size: number, options: Pick<ClientOptions, 'keepalive'> = {}): Promise<void> {
    const { cluster, center, app, clients } = this;
    await center.createApp({ name: app });
    await center.createNamespace(app, { name: namespace });
    await center.editDraft({ env, app, namespace }, { set: { version: this.version } });
    await center.release({ env, documents: [{ app, namespace }] });
    const auth =
      cluster.token === undefined
        ? 'none'
        : credentialsOf((await center.createAppToken({ app, env, rights: [] })).token);
    const transport: TransportFactory = (...given) => this.counted(grpcTransport(...given));
    for (let at = 0; at < size; at++) {
      const instanceId = `${app}-backend-7d9f8c6b5d-${String(at).padStart(5, '0')}`;
      const config = { app, env, instanceId, cache: false, environment: {} } as const;
      clients.push(cluster.client(cluster.members[at % 3], { ...options, auth, config, transport }));
      clients[at].config.document$(namespace).subscribe();
      if (at % waveSize === 0) await clients[at].config.whenLive();
    }
    await pause(5_000);
  }

  /** Resolves with the bytes of the messages that an average instance received until the promotion. */
  async rollOut(): Promise<number> {
    const { center, app, clients } = this;
    await center.editDraft({ env, app, namespace }, { set: { version: ++this.version } });
    this.receivedBytes = 0;
    const plan = { steps: ['50%', '100%'], bakeMs: 1_000 };
    let rollout = await center.rollouts.start({ env, documents: [{ app, namespace }], plan });
    // The rollout's own deadline ends this loop.
    while (rollout.state === 'running') rollout = await pause(500).then(() => center.rollouts.get(rollout));
    if (rollout.state !== 'promoted' || rollout.selected !== clients.length)
      throw new Error(
        `the rollout is ${rollout.state} with ${rollout.selected} canaries; retry on an idle machine`,
      );
    await pause(3_000);
    return this.receivedBytes / clients.length;
  }

  async idleCpu(what: string): Promise<Limit[]> {
    const sides = { 'three members': this.cluster.members.map(({ pid }) => pid), instances: [process.pid] };
    const used = (pids: readonly number[]): number => cpuTimeOf(pids).total / 1_000;
    const before = Object.values(sides).map(used);
    await pause(idleSeconds * 1_000);
    return Object.entries(sides).map(([side, pids], at) => ({
      name: `${thousands(this.clients.length)} idle instances ${what}, CPU time of the ${side}`,
      unit: 'ms/s',
      value: (used(pids) - before[at]) / idleSeconds,
      atMost: undefined,
      note: `over ${idleSeconds} s`,
    }));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    while (this.clients.length > 0)
      await Promise.all(this.clients.splice(0, 100).map((client) => client.close()));
  }

  private counted(transport: Transport): Transport {
    const [unary, stream] = [transport.unary.bind(transport), transport.stream.bind(transport)];
    const count = (bytes: Uint8Array): Uint8Array => ((this.receivedBytes += bytes.length), bytes);
    transport.unary = (...given) => unary(...given).then(count);
    transport.stream = (path, options, observer) =>
      stream(path, options, { ...observer, message: (bytes) => observer.message(count(bytes)) });
    return transport;
  }
}

/** The idle cost of a fleet with and without failover probes, and its rollout traffic next to a tenth of it. */
export function measureLargeFleet(size: number, rounds: number, security: ClusterSecurity): Promise<string> {
  return withCluster(async (cluster) => {
    await centerAt(cluster, cluster.members[0].url).createEnv({ name: env });
    // Members would otherwise load their HTTP application and config center during the first measurement.
    for (const { url } of cluster.members) await centerAt(cluster, url).instances(env);
    const idle = await withoutProbes(cluster, size);
    await using large = new Fleet(cluster, 'shop');
    await large.start(size);
    idle.push(...(await large.idleCpu('with probes')));
    await using small = new Fleet(cluster, 'cart');
    await small.start(size / 10);
    const bytes = await alternate(
      'rollout (bytes per instance)',
      ['large', 'small'] as const,
      rounds,
      (name) => ({ large, small })[name].rollOut(),
    );
    const row = {
      name: `Bytes per instance in a rollout, ${thousands(size)} over ${thousands(size / 10)} instances`,
      unit: ' B',
      dividend: { name: 'large fleet', figures: bytes.large },
      divisor: { name: 'small fleet', figures: bytes.small },
      atMost: 1.2,
    };
    return `${ratioRowTable([row])}\n\n${limitTable(idle)}`;
  }, security);
}

async function withoutProbes(cluster: ClusterTarget, size: number): Promise<Limit[]> {
  await using fleet = new Fleet(cluster, 'mail');
  // Setting the default interval explicitly disables the probes.
  await fleet.start(size, { keepalive: { time: '10s' } });
  return await fleet.idleCpu('without probes');
}
