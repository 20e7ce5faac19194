import { type ClientWarning, type ConclaveClient, createClient, type Leadership } from '@conclave/client';
import { ConclaveModule, getConclaveToken } from '@conclave/client/nest';
import { type authpb, clientspb } from '@conclave/protocol';
import { Test } from '@nestjs/testing';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { MemberCluster } from '../../members/member-cluster.js';
import { hasProgram, isProxied } from '../../members/member-process.js';
import { runEtcdctl } from '../server/command.js';
import { listClients } from '../server/list-clients.js';
import { release } from './release.js';

const { RIGHT } = clientspb.StoreClient_Login;
const size = process.env['CONCLAVE_FULL'] === '1' ? 60 : 3;
/** A start makes about 25 requests. Through nginx, those of all clients cost more CPU time than one deadline allows. */
const startsAtOnce = isProxied ? 10 : size;
/** A lease is renewed at least every third of this. With much less, a busy machine loses locks while all clients start. */
const ttl = '15s';

/** An instance of the app `shop`, with everything that a client can hold. */
class Instance {
  readonly client: ConclaveClient;
  readonly warnings: ClientWarning[] = [];
  readonly configured: string[] = [];
  readonly orders: string[] = [];
  readonly failures: unknown[] = [];
  held: Awaited<ReturnType<ReturnType<ConclaveClient['locks']['mutex']>['acquire']>> | undefined;
  leadership: Leadership | undefined;

  constructor(
    endpoints: readonly string[],
    readonly name: string,
  ) {
    this.client = createClient({
      endpoints,
      keyPrefix: 'shop/',
      scope: 'global',
      config: { app: 'shop', env: 'dev', instanceId: name, cache: false, environment: {} },
      // A busy machine delays this process, and not the store.
      onWarning: (warning) => void (warning.code === 'keepalive-starved' || this.warnings.push(warning)),
    });
  }

  async start(): Promise<void> {
    const { client, name } = this;
    const error = (failure: unknown): void => void this.failures.push(failure);
    client.config.document$('billing').subscribe({ next: ({ text }) => this.configured.push(text), error });
    client.watch.events('orders/', { prefix: true }).subscribe({
      next: ({ changes }) => this.orders.push(...changes.map(({ key }) => key)),
      error,
    });
    client.services.instances$('shop').subscribe({ error });
    await client.services.register('shop', { address: `${name}:80`, ttl });
    this.held = await client.locks.mutex(`job-${name}`, { ttl }).acquire();
    this.held.signal.addEventListener('abort', () => error(this.held?.signal.reason));
  }
}

describe.skipIf(!hasProgram('etcdctl'))('a store that is secured while its apps run', () => {
  let cluster: MemberCluster;
  let publisher: ConclaveClient;
  const fleet: Instance[] = [];

  beforeAll(async () => {
    cluster = await MemberCluster.create('conclave', 3, { flags: ['--bcrypt-cost=4'] });
    await cluster.start();
    const auth = { username: 'root', password: 'root' };
    publisher = createClient({ endpoints: cluster.urls, auth, onWarning: () => undefined });
    // The first user is rejected until all members are connected.
    await vi.waitFor(() => etcdctl('user add root:root'));
    await etcdctl('user grant-role root root', 'role add shop');
    await etcdctl('user add shop:secret', 'user grant-role shop shop');
    await release(publisher, 1n, { 'shop/billing': { content: 'max: 1' } });
  });

  afterAll(async () => {
    vi.unstubAllEnvs();
    await Promise.all([publisher, ...fleet.map(({ client }) => client)].map((client) => client.close()));
    await cluster.remove();
  });

  async function etcdctl(...commands: readonly string[]): Promise<void> {
    for (const command of commands) {
      const { code, stderr } = await runEtcdctl(cluster.members[0]!.address, command.split(' '));
      expect(code, `${command}: ${stderr}`).toBe(0);
    }
  }

  /** Resolves when the lock has more time left than a moment ago. The store's whole seconds are too coarse for that. */
  async function renewed(lock: NonNullable<Instance['held']>): Promise<void> {
    let leftMs = Infinity;
    const grows = (): boolean => {
      const beforeMs = leftMs;
      leftMs = lock.remainingMs();
      return leftMs > beforeMs;
    };
    await expect.poll(grows, { interval: 100, timeout: 10_000 }).toBe(true);
  }

  it('says who has a login and which rights are needed, and with these nobody loses anything', async () => {
    vi.stubEnv('CONCLAVE_TOKEN', 'shop:secret');
    for (let number = 0; number < size; number++)
      fleet.push(new Instance(cluster.urls, `pod-${String(number).padStart(2, '0')}`));
    for (let first = 0; first < size; first += startsAtOnce)
      await Promise.all(fleet.slice(first, first + startsAtOnce).map((instance) => instance.start()));
    const [leader] = fleet as [Instance];
    leader.leadership = await leader.client.elections.election('work', { ttl, value: 'a' }).campaign();
    const shops = async () => {
      const { clients } = await listClients(cluster.members[0]!.address, { note_keys_seconds: 60 });
      return clients.filter(({ app }) => app === 'shop');
    };
    const withLogin = async () => (await shops()).filter(({ login }) => login === RIGHT).length;
    await expect.poll(withLogin, { timeout: 20_000 }).toBe(size);
    await leader.client.kv.put('orders/0', 'own');
    const rights = async (): Promise<string[]> => {
      // A lost lock needs no right, so its error explains a missing one.
      expect(fleet.flatMap(({ failures }) => failures)).toEqual([]);
      const texts = (await shops()).flatMap(({ keys }) => keys.map(commandOf));
      return [...new Set(texts)].sort();
    };
    const checks = '/conclave/config/dev/shop/_center/checks';
    // Held locks and reports of instances appear with the next renewal of their leases.
    await expect
      .poll(rights, { interval: 200, timeout: 15_000 })
      .toEqual([
        ...fleet.map(({ name }) => `read ${checks}/${name}/ ${checks}/${name}0`),
        'read /conclave/config/dev/shop/billing/ /conclave/config/dev/shop/billing0',
        'read shop/orders/ shop/orders0',
        'readwrite /conclave/instances/dev/shop/ /conclave/instances/dev/shop0',
        'readwrite shop/elections/work/ shop/elections/work0',
        ...fleet.map(({ name }) => `readwrite shop/locks/job-${name}/ shop/locks/job-${name}0`),
        'readwrite shop/orders/ shop/orders0',
        'readwrite shop/services/shop/ shop/services/shop0',
      ]);
    await etcdctl(...(await rights()).map((right) => `role grant-permission shop ${right}`), 'auth enable');

    await release(publisher, 2n, { 'shop/billing': { content: 'max: 2' } });
    await publisher.kv.put('shop/orders/1', 'new');
    for (const { configured, orders } of fleet) {
      await expect.poll(() => configured).toEqual(['max: 1', 'max: 2']);
      await expect.poll(() => orders).toEqual(['orders/0', 'orders/1']);
    }
    await Promise.all(fleet.map(({ held }) => renewed(held!)));
    for (const { held, client, name, failures, warnings } of fleet) {
      await held?.verify();
      await client.kv.put(`orders/${name}`, 'own');
      expect(failures).toEqual([]);
      expect(new Set(warnings.map(({ code }) => code))).toEqual(new Set(['auth-not-enabled']));
    }
    expect(leader.leadership?.signal.aborted).toBe(false);
    expect((await leader.client.elections.election('work').leader())?.text).toBe('a');
  });

  it('a Nest application takes its login from CONCLAVE_TOKEN, too', async () => {
    const connection = { endpoints: cluster.urls, keyPrefix: 'shop/' };
    const module = { imports: [ConclaveModule.forRoot(connection)] };
    const application = await Test.createTestingModule(module).compile();
    const client = application.get<ConclaveClient>(getConclaveToken());
    await client.kv.put('orders/nest', 'own');
    await application.close();
  });
});

const names = ['read', 'write', 'readwrite'] as const;

/** The permission in the words of `etcdctl role grant-permission`. */
function commandOf({ permType, key, range_end: end }: authpb.Permission): string {
  return `${names[permType as 0 | 1 | 2]} ${key.toString('latin1')} ${end.toString('latin1')}`;
}
