import { type CreateRelease, type NamespaceName, type Rollout, type RolloutPlan } from '@conclave/center-api';
import { type Clock, configClass, type ConclaveClient, type ConfigOptions } from '@conclave/client';
import { stepsOf } from '@conclave/client/internal';
import { fakeConclave } from '@conclave/client/testing';
import { etcdserverpb as pb } from '@conclave/protocol';
import { RolloutService } from '../release/rollout/rollout.service.js';
import { EnvPolicyService } from '../release/verdict/env-policy.service.js';
import { allowingCleartext } from './allowing-cleartext.js';
import { openTestCenter, person, type TestCenter } from './test-center.js';

export const ann = person('Ann');
export const billing: NamespaceName = { env: 'prod', app: 'shop', namespace: 'billing' };
export const limits: NamespaceName = { ...billing, namespace: 'limits' };

const Retries = configClass<{ readonly max: number }>({
  name: 'Retries',
  namespace: 'shop/billing',
  properties: { max: { default: 0 } },
  validate: ({ max }) =>
    typeof max === 'number' ? { value: { max } } : { violations: ['max must be a number'] },
});

/** The timers of one process. While it is suspended, it renews no lease, reports nothing and decides nothing. */
export class ProcessClock implements Clock {
  private overdue: (() => void)[] | undefined;

  constructor(private readonly clock: Clock) {}

  get isSuspended(): boolean {
    return this.overdue !== undefined;
  }
  wall(): number {
    return this.clock.wall();
  }
  monotonic(): number {
    return this.clock.monotonic();
  }
  setTimer(ms: number, callback: () => void): { cancel(): void } {
    let isCancelled = false;
    const fire = (): void => void (isCancelled || callback());
    const timer = this.clock.setTimer(ms, () =>
      this.overdue === undefined ? fire() : this.overdue.push(fire),
    );
    return {
      cancel: () => {
        isCancelled = true;
        timer.cancel();
      },
    };
  }
  /** A process that is never resumed has been killed. */
  suspend(): void {
    this.overdue ??= [];
  }
  resume(): void {
    for (const fire of this.overdue ?? []) this.clock.setTimer(0, fire);
    this.overdue = undefined;
  }
}

export interface WorldCenter {
  readonly center: TestCenter;
  readonly rollouts: RolloutService;
  readonly clock: ProcessClock;
}

export interface WorldInstance {
  readonly name: string;
  readonly client: ConclaveClient;
  readonly clock: ProcessClock;
  /** The value `version` of billing and of limits, as last received. */
  versions: readonly unknown[];
}

/** Real centers and SDK instances on an in-memory store, in simulated time. */
export class RolloutWorld {
  readonly conclave = fakeConclave();
  readonly store = this.conclave.client();
  readonly centers: WorldCenter[] = [];
  readonly instances = new Map<string, WorldInstance>();
  readonly defects: unknown[] = [];
  isHealthy: (instance: WorldInstance) => boolean = () => true;
  onReceive: (instance: WorldInstance) => void = () => undefined;

  /** Both namespaces have version 1, and `pod-1` and its peers run it. */
  static async open(instances: number, centers = 1, { hasRoutes = false } = {}): Promise<RolloutWorld> {
    const world = new RolloutWorld();
    for (let count = 0; count < centers; count += 1) await world.startCenter({ hasRoutes });
    const { catalogue } = world.any.center;
    await catalogue.createEnv(ann, { name: 'prod', isProduction: true });
    // A spec that wants automatic rollbacks asks for them.
    await world.any.center.app.get(EnvPolicyService).change(ann, 'prod', { rollbackOnFailure: false });
    await catalogue.createApp(ann, { name: 'shop' });
    for (const name of ['billing', 'limits'])
      await catalogue.createNamespace(ann, 'shop', { name, isPublic: true });
    await world.release({ version: 1 }, [billing, limits]);
    for (let at = 1; at <= instances; at += 1)
      await world.startInstance(`pod-${at}`, { labels: { zone: at % 2 ? 'a' : 'b' } });
    await world.conclave.advance('2s');
    return world;
  }

  /** A running center. */
  get any(): WorldCenter {
    return this.centers.find(({ clock }) => !clock.isSuspended)!;
  }

  async startCenter({ hasRoutes = false } = {}): Promise<void> {
    const clock = new ProcessClock(this.conclave.clock);
    const options = {
      wall: () => clock.wall(),
      clock,
      hasRoutes,
      onDefect: (error: unknown) => this.defects.push(error),
    };
    const center = await openTestCenter(this.conclave.client({ clock }), options);
    this.centers.push({ center, rollouts: center.app.get(RolloutService), clock });
  }

  async startInstance(name: string, options: Partial<ConfigOptions> = {}): Promise<void> {
    const clock = new ProcessClock(this.conclave.clock);
    const config = {
      app: 'shop',
      env: 'prod',
      instanceId: name,
      report: true,
      build: '1',
      environment: {},
      ...options,
    };
    const client = this.conclave.client({ clock, config });
    const instance: WorldInstance = { name, client, clock, versions: [] };
    this.instances.set(name, instance);
    client.config.addHealthCheck(() => this.isHealthy(instance));
    for (const namespace of ['shop/billing', 'shop/limits']) client.config.document$(namespace).subscribe();
    client.config.snapshot$().subscribe((views) => {
      if (clock.isSuspended) return;
      instance.versions = [...views.values()].map(({ values }) => values.get('version'));
      this.onReceive(instance);
    });
    // A start during an outage or with an invalid release fails, and the report says so.
    client.config.ref(Retries).catch(() => undefined);
    await this.conclave.settle();
  }

  /** Stops an instance as SIGTERM does. */
  async terminate(name: string): Promise<void> {
    const { client } = this.instances.get(name)!;
    stepsOf(client)!.signal();
    await client.close();
  }

  /** Ends an instance's process, and sends the calls of its exit thread. */
  async exit(name: string, code: number): Promise<void> {
    const { client, clock } = this.instances.get(name)!;
    const { store } = this.store;
    clock.suspend();
    for (const { path, message } of stepsOf(client)!.reportExit(code)) {
      if (path.endsWith('/Txn')) await store.txn(pb.TxnRequest.decode(message));
      else if (path.endsWith('/LeaseRevoke')) await store.leaseRevoke(pb.LeaseRevokeRequest.decode(message));
      else await store.leaseGrant(pb.LeaseGrantRequest.decode(message)).catch(() => undefined);
      await this.conclave.settle();
    }
  }

  async edit(set: Record<string, string | number>, names: readonly NamespaceName[]): Promise<void> {
    for (const name of names)
      await allowingCleartext((choices) => this.any.center.drafts.edit(ann, name, { set, ...choices }));
  }

  async release(
    set: Record<string, string | number>,
    documents: readonly NamespaceName[],
    fields: Partial<CreateRelease> = {},
  ): Promise<void> {
    await this.edit(set, documents);
    await this.whileTimePasses(this.any.center.releases.release(ann, { env: 'prod', documents, ...fields }));
  }

  /** Rolls out version 2 of both namespaces. */
  async rollOut(plan: RolloutPlan, set: Record<string, string | number> = {}): Promise<Rollout> {
    const documents = [billing, limits];
    await this.edit({ version: 2, ...set }, documents);
    // The override lets a canary see what preflight would have stopped.
    const preflight = { override: 'tests the rollout' };
    return this.whileTimePasses(this.any.rollouts.start(ann, { env: 'prod', documents, plan, preflight }));
  }

  /** Preflight waits for instances. */
  async whileTimePasses<T>(request: Promise<T>): Promise<T> {
    let isSettled = false;
    void Promise.allSettled([request]).then(() => (isSettled = true));
    for (await this.conclave.settle(); !isSettled;) await this.conclave.advance('10ms');
    return request;
  }

  /** The running instances that have this version of billing. */
  running(version: number): readonly string[] {
    return [...this.instances.values()]
      .filter(({ clock, versions }) => !clock.isSuspended && versions[0] === version)
      .map(({ name }) => name);
  }

  async close(): Promise<void> {
    for (const { clock } of [...this.centers, ...this.instances.values()]) clock.suspend();
    await Promise.all(this.centers.map(({ center }) => center.close()));
  }
}
