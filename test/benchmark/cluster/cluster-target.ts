import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type ClientOptions, type ConclaveClient, createClient } from '@conclave/client';
import { etcdserverpb } from '@conclave/protocol';
import { TestAuthority } from '../../e2e/grpc-interop/certificates.js';
import { MemberCluster } from '../../members/member-cluster.js';
import { type MemberKind, type MemberProcess } from '../../members/member-process.js';
import { password, secure } from '../secured-user.js';
import { MemberChannel } from './member-channel.js';

const { StatusRequest, StatusResponse, MoveLeaderRequest } = etcdserverpb;
const size = 3;
const pollMs = 10;
const settleMs = 1_000;
/** A cluster that needs longer than this to settle is broken. */
const patienceMs = 30_000;

export interface Roles {
  readonly leader: MemberProcess;
  readonly followers: readonly MemberProcess[];
  readonly term: bigint;
}

export interface ClusterSecurity {
  readonly tls: boolean;
  /** True to send requests as a user who may write below `benchmark/`. */
  readonly asUser: boolean;
}

const unsecured: ClusterSecurity = { tls: false, asUser: false };

/** Three members whose performance is measured. */
export class ClusterTarget {
  /** The user's token, when authentication is enabled. */
  token: string | undefined;
  private readonly channels = new Map<MemberProcess, MemberChannel>();

  private constructor(
    readonly name: MemberKind,
    private readonly cluster: MemberCluster,
    /** The certificate folder, when clients use TLS. */
    private readonly certificates: string | undefined,
  ) {}

  static async start(
    name: MemberKind,
    nodeArguments: readonly string[] = [],
    { tls, asUser } = unsecured,
  ): Promise<ClusterTarget> {
    const flags = ['--quota-backend-bytes=8589934592'];
    const certificates = tls ? mkdtempSync(join(tmpdir(), 'bench-cluster-')) : undefined;
    if (certificates !== undefined) {
      new TestAuthority(certificates).issue('server');
      flags.push(`--cert-file=${certificates}/server.pem`, `--key-file=${certificates}/server.key`);
    }
    const clientScheme = tls ? 'https' : 'http';
    const cluster = await MemberCluster.create(name, size, { flags, nodeArguments, clientScheme });
    const target = new ClusterTarget(name, cluster, certificates);
    try {
      await target.cluster.start();
      const channel = target.channel((await target.roles()).leader);
      if (asUser) target.token = await secure((path, message) => channel.call(path, message), 'benchmark');
      return target;
    } catch (error) {
      await target.remove();
      throw error;
    }
  }

  get members(): readonly MemberProcess[] {
    return this.cluster.members;
  }

  get caFile(): string | undefined {
    return this.certificates === undefined ? undefined : join(this.certificates, 'ca.pem');
  }

  channel(member: MemberProcess): MemberChannel {
    let channel = this.channels.get(member);
    if (channel === undefined)
      this.channels.set(
        member,
        (channel = new MemberChannel(member.address, this.certificates !== undefined)),
      );
    return channel;
  }

  async status(member: MemberProcess): Promise<etcdserverpb.StatusResponse> {
    const answer = await this.channel(member).call(
      '/etcdserverpb.Maintenance/Status',
      StatusRequest.encode(StatusRequest.create()).finish(),
      this.token,
    );
    return StatusResponse.decode(answer);
  }

  /** Resolves as soon as all members agree on a leader. */
  async roles(): Promise<Roles> {
    return eventually('the members agree on a leader', async () => {
      const views = await Promise.all(this.members.map((member) => this.status(member)));
      const leader = this.members[views.findIndex((view) => view.header?.member_id === view.leader)];
      const [first] = views;
      if (leader === undefined || views.some((view) => view.leader !== first.leader)) return undefined;
      const followers = this.members.filter((member) => member !== leader);
      return { leader, followers, term: first.raftTerm };
    });
  }

  /**
   * Resolves as soon as every member has applied everything that the most advanced one had applied at the
   * call.
   */
  async caughtUp(): Promise<void> {
    await eventually('every member has caught up', async () => {
      const views = await Promise.all(this.members.map((member) => this.status(member)));
      const newest = Math.max(...views.map((view) => Number(view.raftIndex)));
      const later = await Promise.all(this.members.map((member) => this.status(member)));
      return later.every((view) => Number(view.raftAppliedIndex) >= newest) || undefined;
    });
  }

  /**
   * Restarts a member that was stopped. Resolves shortly after it has caught up and loaded its HTTP side,
   * which keeps its event loop busy for a while.
   */
  async restart(member: MemberProcess): Promise<void> {
    await member.start();
    await eventually(
      'the HTTP side answers',
      async () => (await fetch(`${member.url}/health`)).ok || undefined,
    );
    await this.caughtUp();
    await pause(settleMs);
  }

  /** Asks the leader to transfer the leadership to this member. */
  async moveLeader(leader: MemberProcess, to: MemberProcess): Promise<void> {
    const targetID = (await this.status(to)).header!.member_id;
    const request = MoveLeaderRequest.encode(MoveLeaderRequest.fromPartial({ targetID })).finish();
    await this.channel(leader).call('/etcdserverpb.Maintenance/MoveLeader', request);
  }

  /** A client of our SDK with the addresses of all members. It tries `first` first. */
  client(first: MemberProcess, options: Partial<ClientOptions> = {}): ConclaveClient {
    const endpoints = this.members.map(({ url }) => url);
    const place = (this.members.indexOf(first) + 0.5) / endpoints.length;
    let isPlaced = false;
    // The order of the endpoints is not the first random number that a client draws.
    const random = (): number =>
      isPlaced ? Math.random() : place + (Math.random() - 0.5) / endpoints.length;
    const client = createClient({
      endpoints,
      random,
      ...(this.token === undefined ? {} : { auth: { username: 'app', password } }),
      ...(this.caFile === undefined ? {} : { tls: { caFile: this.caFile } }),
      ...options,
    });
    client.connection$.subscribe(({ kind }) => (isPlaced ||= kind === 'connected'));
    return client;
  }

  async remove(): Promise<void> {
    await Promise.all([...this.channels.values()].map((channel) => channel.close()));
    await this.cluster.remove();
    if (this.certificates !== undefined) rmSync(this.certificates, { recursive: true, force: true });
  }
}

/**
 * Repeats a request until it succeeds. Errors count as "not yet". @throws when there is no answer for a long
 * time
 */
export async function eventually<T>(what: string, ask: () => Promise<T | undefined>): Promise<T> {
  const end = performance.now() + patienceMs;
  for (;;) {
    const answer = await ask().catch(() => undefined);
    if (answer !== undefined) return answer;
    if (performance.now() > end) throw new Error(`waited in vain: ${what}`);
    await pause(pollMs);
  }
}

export function pause(ms: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, ms));
}

/** Runs with a cluster of Conclave members, and removes it afterwards. */
export async function withCluster<T>(
  run: (cluster: ClusterTarget) => Promise<T>,
  security = unsecured,
): Promise<T> {
  const cluster = await ClusterTarget.start('conclave', [], security);
  try {
    return await run(cluster);
  } finally {
    await cluster.remove();
  }
}
