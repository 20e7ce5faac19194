import { type ConclaveClient, type Transport, type TransportOptions } from '@conclave/client';
import { type Engine } from '../../../apps/server/src/engine/engine.js';
import { Connection } from '../../product-simulator/world/connection.js';
import { Process, Time } from '../../product-simulator/world/time.js';
import { type Draw, Fate } from '../../simulator/world/fate.js';
import { type Scenario } from '../scenario.js';
import { SimulatedCluster } from './simulated-cluster.js';
import { SimulatedConnection } from './simulated-connection.js';
import { type Role, type Sdk, type Site, type SiteOptions, type StartSite } from './site.js';

interface Route {
  readonly role: Role;
  readonly member: Engine;
  readonly connection: SimulatedConnection;
}

const clusterId = 0xc1n;

export const startSimulatedSite: StartSite = async (sdk, scenario) => {
  const site = new SimulatedSite(sdk, scenario);
  await site.start();
  return site;
};

/** The production engine behind one address, which passes connections to the members in turn. */
class SimulatedSite implements Site {
  readonly isFake = false;
  readonly endpoints: readonly string[] = ['http://127.0.0.1:1'];
  private readonly time = new Time();
  readonly clock = new Process(this.time);
  private readonly fate: Fate;
  private readonly random: Draw;
  private cluster = new SimulatedCluster(this.time);
  private routes: readonly Route[] = [];
  private readonly dials = { application: 0, operator: 0 };
  private outage: 'none' | 'closed' | 'silent' = 'none';

  constructor(
    private readonly sdk: Sdk,
    private readonly scenario: Scenario,
  ) {
    this.fate = new Fate(scenario.seed);
    this.random = this.fate.draw('clients');
  }

  start(): Promise<void> {
    return this.cluster.start(this.scenario.members, clusterId, this.fate, 0);
  }

  client(role: Role, options: SiteOptions): ConclaveClient {
    return this.sdk.createClient({
      ...options,
      endpoints: this.endpoints,
      scope: 'global',
      clock: this.clock,
      random: () => this.random.next(),
      transport: (_endpoint, transportOptions) => this.connect(role, transportOptions),
    });
  }

  wait(ms: number): Promise<void> {
    return this.time.advance(ms);
  }

  async complete<T>(work: Promise<T>): Promise<T> {
    const result = await this.time.complete(work.then((value) => ({ value })));
    if (result === undefined) throw new Error('the work did not settle');
    return result.value;
  }

  operate<T>(work: () => Promise<T>): Promise<T> {
    return this.complete(work());
  }

  resetStreams(): void {
    for (const { connection } of this.routesOf('application')) connection.resetStreams();
  }

  beginOutage(isSilent: boolean): void {
    this.outage = isSilent ? 'silent' : 'closed';
    for (const { connection } of this.routesOf('application')) this.interrupt(connection);
  }

  cutOffMember(): void {
    const member = (this.cluster.cutOff ??= this.routesOf('application').at(0)?.member);
    for (const route of this.routesOf('operator')) if (route.member === member) route.connection.reset();
  }

  async replaceStore(keepsClusterId: boolean): Promise<void> {
    const former = this.cluster;
    const next = new SimulatedCluster(this.time);
    await next.start(this.scenario.members, keepsClusterId ? clusterId : clusterId + 1n, this.fate, 1);
    this.cluster = next;
    await former.stop();
  }

  heal(): void {
    this.cluster.cutOff = undefined;
    if (this.outage === 'none') return;
    this.outage = 'none';
    for (const { connection } of this.routesOf('application')) connection.reset();
  }

  stop(): Promise<void> {
    return this.cluster.stop();
  }

  private connect(role: Role, options: TransportOptions): Transport {
    const { members, cutOff } = this.cluster;
    const choices = members.filter((each) => role === 'application' || each !== cutOff);
    const member = choices[this.dials[role]++ % choices.length];
    const connection = new SimulatedConnection(
      this.sdk,
      this.clock,
      new Connection(member, this.clock),
      options,
    );
    if (role === 'application') this.interrupt(connection);
    this.routes = [
      ...this.routes.filter((route) => !route.connection.isClosed),
      { role, member, connection },
    ];
    return connection;
  }

  private interrupt(connection: SimulatedConnection): void {
    if (this.outage === 'silent') connection.fallSilent();
    if (this.outage === 'closed') connection.reset();
  }

  private routesOf(role: Role): readonly Route[] {
    return this.routes.filter((route) => route.role === role && !route.connection.isClosed);
  }
}
