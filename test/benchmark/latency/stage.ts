import { type ConclaveClient, createClient } from '@conclave/client';
import { hasProgram } from '../../members/member-process.js';
import { releasedProgram } from '../../members/released-program.js';
import { type MixSetting, MixTarget } from '../mix/mix-target.js';
import { type TargetName } from '../target.js';
import { putRate } from './put-loads.js';
import { RedisServers } from './redis-servers.js';
import { WriteCosts } from './write-costs.js';

export type Role = 'leader' | 'follower';
export type Security = Pick<MixSetting, 'tls' | 'asUser'>;

/** The servers and clients of a run. A cluster starts when a row first needs it, and later rows reuse it. */
export class Stage {
  readonly costs = new WriteCosts();
  private readonly clusters = new Map<string, MixTarget>();
  /** The clusters of the current row, with the term in which their roles were found. */
  private readonly terms = new Map<MixTarget, bigint>();
  private readonly cleanUps: (() => unknown)[] = [];

  constructor(readonly security: Security) {}

  /** Three members, of which the one with `role` receives all requests. */
  async cluster(name: TargetName, role: Role): Promise<MixTarget> {
    let target = this.clusters.get(name);
    if (target === undefined) {
      target = await MixTarget.start(name, { ...this.security, members: 3 });
      this.clusters.set(name, target);
      await this.prepare(target);
    }
    await target.connectTo(role);
    this.terms.set(target, (await target.header()).raft_term);
    return target;
  }

  /** Members of this build or of a release, for the current row. */
  async temporary(members: 1 | 3, release?: string): Promise<MixTarget> {
    const program = release === undefined ? {} : { program: releasedProgram(release) };
    const target = await MixTarget.start('conclave', { ...this.security, ...program, members });
    this.afterRow(() => target.remove());
    await this.prepare(target);
    return target;
  }

  /** An SDK client with its own connection and session, for the current row. */
  client(target: MixTarget, create = createClient): ConclaveClient {
    const client = create(target.clientOptions);
    this.afterRow(() => client.close());
    return client;
  }

  /** A signal that aborts when the current row ends. */
  rowSignal(): AbortSignal {
    const controller = new AbortController();
    this.afterRow(() => controller.abort());
    return controller.signal;
  }

  /** Redis for the current row, by name. It has neither TLS nor a user, so secured runs have none. */
  async redis(): Promise<[name: string, servers: RedisServers][]> {
    if (this.security.tls || this.security.asUser) return [];
    if (!hasProgram('redis-server')) {
      process.stdout.write('Redlock is skipped: redis-server is not installed (Debian: redis-server).\n\n');
      return [];
    }
    const started: [string, RedisServers][] = [];
    for (const isDurable of [false, true]) {
      const servers = new RedisServers();
      this.afterRow(() => servers.remove());
      await servers.start(isDurable);
      started.push([
        isDurable ? 'Redlock with `appendfsync always`' : 'Redlock without persistence',
        servers,
      ]);
    }
    return started;
  }

  afterRow(cleanUp: () => unknown): void {
    this.cleanUps.unshift(cleanUp);
  }

  /** @throws when an election has invalidated the roles that the row names. */
  async checkRoles(): Promise<void> {
    for (const [target, term] of this.terms) {
      if ((await target.header()).raft_term !== term)
        throw new Error(`${target.name} held an election during the row; repeat it on an idle machine`);
    }
  }

  async endRow(): Promise<void> {
    this.terms.clear();
    for (const cleanUp of this.cleanUps.splice(0)) await cleanUp();
  }

  /** Stops the shared clusters. A later row would start them again. */
  async remove(): Promise<void> {
    for (const target of this.clusters.values()) await target.remove();
    this.clusters.clear();
  }

  /** Concurrent puts give V8 the thousands of requests that it needs, within seconds. etcd gets the same load. */
  private async prepare(target: MixTarget): Promise<void> {
    await target.finishStart();
    if (this.security.asUser) await target.logIn();
    await putRate(target, 20, 2);
  }
}
