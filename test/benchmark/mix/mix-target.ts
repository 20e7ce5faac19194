import { mkdtempSync, rmSync } from 'node:fs';
import { get as httpGet, type IncomingMessage } from 'node:http';
import { get as httpsGet } from 'node:https';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { type ClientOptions } from '@conclave/client';
import { GrpcChannel } from '@conclave/grpc';
import { etcdserverpb } from '@conclave/protocol';
import { TestAuthority } from '../../e2e/grpc-interop/certificates.js';
import { MemberCluster } from '../../members/member-cluster.js';
import { type MemberKind, type MemberProcess } from '../../members/member-process.js';
import { eventually } from '../cluster/cluster-target.js';
import { type Call, logIn, password, secure } from '../secured-user.js';
import { folder } from './keys.js';

/** How the members of a mix run and how they are reached. */
export interface MixSetting {
  readonly members: 1 | 3;
  readonly tls: boolean;
  /** With `tls`: true for mutual TLS between the members too. */
  readonly peerTls?: boolean;
  /** True to send the requests as a user with 20 permissions. */
  readonly asUser: boolean;
  /** The executable of another Conclave build. */
  readonly program?: string;
}

const connections = 4;

/** One or three members that get the mix. All requests go to one member, by default the leader. */
export class MixTarget {
  /** The token of the user who sends the requests. */
  token: string | undefined;
  private channels: readonly GrpcChannel[] = [];
  private next = 0;

  private constructor(
    readonly name: MemberKind,
    readonly cluster: MemberCluster,
    private readonly certificates: string,
    private member: MemberProcess,
    readonly tls: boolean,
  ) {}

  static async start(
    name: MemberKind,
    { members, tls, peerTls = false, program }: MixSetting,
    nodeArguments: readonly string[] = [],
  ): Promise<MixTarget> {
    const certificates = mkdtempSync(join(tmpdir(), 'bench-mix-'));
    if (tls) new TestAuthority(certificates).issue('server');
    const pair = [
      `--cert-file=${join(certificates, 'server.pem')}`,
      `--key-file=${join(certificates, 'server.key')}`,
    ];
    const peerFlags = [
      ...pair.map((flag) => flag.replace('--', '--peer-')),
      `--peer-trusted-ca-file=${join(certificates, 'ca.pem')}`,
      '--peer-client-cert-auth',
    ];
    const flags = ['--quota-backend-bytes=8589934592', ...(tls ? pair : []), ...(peerTls ? peerFlags : [])];
    const cluster = await MemberCluster.create(name, members, {
      flags,
      nodeArguments,
      clientScheme: tls ? 'https' : 'http',
      peerScheme: peerTls ? 'https' : 'http',
    });
    if (program !== undefined) for (const member of cluster.members) member.program = program;
    const target = new MixTarget(name, cluster, certificates, cluster.members[0], tls);
    try {
      await cluster.start();
      await target.findLeader();
      return target;
    } catch (error) {
      await target.remove();
      throw error;
    }
  }

  get url(): string {
    return this.member.url;
  }

  /** Options for an SDK client that uses the same member, certificate and user. */
  get clientOptions(): ClientOptions {
    return {
      endpoints: [this.url],
      keyPrefix: `${folder}/`,
      auth: this.token === undefined ? 'none' : { username: 'app', password },
      ...(this.tls ? { tls: { caFile: this.caFile } } : {}),
    };
  }

  get caFile(): string {
    return join(this.certificates, 'ca.pem');
  }

  /** The addresses of all members, separated by commas. */
  get addresses(): string {
    return this.cluster.addresses;
  }

  get leaderPid(): number {
    return this.member.pid;
  }

  /** The member that receives the requests comes first. */
  get pids(): number[] {
    const others = this.cluster.members.filter((member) => member !== this.member);
    return [this.member, ...others].map(({ pid }) => pid);
  }

  /** Calls a method over one of a few connections. */
  readonly call: Call = async (path, message) => {
    const channel = this.channels[this.next++ % this.channels.length];
    const metadata: Record<string, string> = this.token === undefined ? {} : { token: this.token };
    return (await channel.unary(path, message, { metadata })).message;
  };

  /**
   * Starts the members again. For each read, etcd 3.4 copies a buffer that is as large as its largest batch of writes
   * was. Filling a store makes it far larger than it is in stores that people use.
   */
  async restart(): Promise<void> {
    await this.stop();
    await this.cluster.start();
    await this.findLeader();
    await this.finishStart();
  }

  /** Makes our members load their HTTP application now, and not in the middle of a round. */
  async finishStart(): Promise<void> {
    for (const member of this.cluster.members) await this.metrics(member);
  }

  /** Once instances report, every member starts its config center, which would be in the middle of a round. */
  async startCenters(): Promise<void> {
    for (const { url } of this.cluster.members) await this.read(`${url}/api/v1/envs`);
  }

  metrics({ url }: MemberProcess = this.member): Promise<string> {
    return this.read(`${url}/metrics`);
  }

  private async read(url: string): Promise<string> {
    const get = this.tls ? httpsGet : httpGet;
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      get(url, { rejectUnauthorized: false, agent: false }, resolve).once('error', reject);
    });
    return text(response);
  }

  async stop(): Promise<void> {
    await Promise.all(this.cluster.members.map((member) => member.stop()));
  }

  /** Enables authentication. All further requests are those of a user. */
  async logIn(): Promise<void> {
    this.token = await secure(this.call, folder);
  }

  /** Sends all further requests to a member that currently has this role. */
  async connectTo(role: 'leader' | 'follower'): Promise<void> {
    const isSecured = this.token !== undefined;
    // etcd reports a member's status only to root.
    if (isSecured) await this.authenticate('root');
    await this.findLeader();
    if (role === 'follower') {
      [this.member] = this.cluster.members.filter((member) => member !== this.member);
      await this.connect(this.member);
    }
    if (isSecured) await this.authenticate('app');
  }

  /** The member's current revision and term. */
  async header(): Promise<etcdserverpb.ResponseHeader> {
    const { RangeRequest, RangeResponse } = etcdserverpb;
    const request = RangeRequest.fromPartial({ key: Buffer.from(`${folder}/absent`), serializable: true });
    return RangeResponse.decode(
      await this.call('/etcdserverpb.KV/Range', RangeRequest.encode(request).finish()),
    ).header!;
  }

  async remove(): Promise<void> {
    await Promise.all(this.channels.map((channel) => channel.close()));
    await this.cluster.remove();
    rmSync(this.certificates, { recursive: true, force: true });
  }

  private async authenticate(user: 'app' | 'root'): Promise<void> {
    this.token = undefined;
    this.token = await logIn(this.call, user);
  }

  private async findLeader(): Promise<void> {
    const { StatusRequest, StatusResponse } = etcdserverpb;
    this.member = await eventually('a member leads', async () => {
      for (const member of this.cluster.members) {
        await this.connect(member);
        const status = await this.call('/etcdserverpb.Maintenance/Status', StatusRequest.encode({}).finish());
        const { header, leader } = StatusResponse.decode(status);
        if (header?.member_id === leader) return member;
      }
      return undefined;
    });
  }

  private async connect({ address }: MemberProcess): Promise<void> {
    await Promise.all(this.channels.map((channel) => channel.close()));
    const [host, port] = address.split(':');
    const target = { host, port: Number(port), ...(this.tls ? { tls: { insecureSkipVerify: true } } : {}) };
    this.channels = Array.from({ length: connections }, () => new GrpcChannel({ target }));
  }
}
