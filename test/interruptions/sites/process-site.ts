import { setTimeout as sleep } from 'node:timers/promises';
import { type ConclaveClient, type Timer } from '@conclave/client';
import { Balancer } from '../../members/balancer.js';
import { SeparableCluster } from '../../members/separable-cluster.js';
import { type Role, type Sdk, type Site, type SiteOptions, type StartSite } from './site.js';

const flags = ['--center=off', '--bcrypt-cost=4', '--auth-token-ttl=10'];

export const startProcessSite: StartSite = async (sdk, { members }) => {
  const cluster = await SeparableCluster.create('conclave', members);
  const application = await Balancer.to(cluster.clientPorts);
  const operator = await Balancer.to(cluster.clientPorts);
  const site = new ProcessSite(sdk, cluster, { application, operator });
  try {
    await cluster.start(flags);
  } catch (error) {
    await site.stop();
    throw error;
  }
  return site;
};

/** Member processes behind TCP balancers, in real time. */
class ProcessSite implements Site {
  readonly isFake = false;
  readonly clock = {
    setTimer: (delayMs: number, callback: () => void): Timer => {
      const timer = setTimeout(callback, delayMs);
      return { cancel: () => clearTimeout(timer) };
    },
  };
  private cutOffPort: number | undefined;

  constructor(
    private readonly sdk: Sdk,
    private readonly cluster: SeparableCluster,
    private readonly balancers: Readonly<Record<Role, Balancer>>,
  ) {}

  get endpoints(): readonly string[] {
    return [this.balancers.application.address];
  }

  client(role: Role, options: SiteOptions): ConclaveClient {
    return this.sdk.createClient({ ...options, endpoints: [this.balancers[role].address], scope: 'global' });
  }

  wait(ms: number): Promise<void> {
    return sleep(ms);
  }

  complete<T>(work: Promise<T>): Promise<T> {
    return work;
  }

  operate<T>(work: () => Promise<T>): Promise<T> {
    return work();
  }

  /** A TCP balancer cannot end single streams. */
  resetStreams(): void {
    this.balancers.application.reset();
  }

  beginOutage(isSilent: boolean): void {
    if (isSilent) this.balancers.application.fallSilent();
    else this.balancers.application.cut();
  }

  cutOffMember(): void {
    const { application, operator } = this.balancers;
    const port = (this.cutOffPort ??= application.portsInUse.at(0));
    if (port === undefined) return;
    this.cluster.cutOff(port);
    operator.ports = this.cluster.clientPorts.filter((each) => each !== port);
    operator.reset(port);
  }

  replaceStore(keepsClusterId: boolean): Promise<void> {
    return this.cluster.start(keepsClusterId ? flags : [...flags, '--initial-cluster-token=replacement']);
  }

  heal(): void {
    this.cutOffPort = undefined;
    this.cluster.heal();
    this.balancers.application.restore();
    this.balancers.operator.ports = this.cluster.clientPorts;
  }

  async stop(): Promise<void> {
    await Promise.all([this.cluster.remove(), ...Object.values(this.balancers).map((each) => each.close())]);
  }
}
