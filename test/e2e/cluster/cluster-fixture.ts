import { type ClientOptions, type ConclaveClient } from '@conclave/client';
import { etcdserverpb } from '@conclave/protocol';
import { RpcClient } from '../../compat/rpc-client.js';
import { MemberCluster } from '../../members/member-cluster.js';
import {
  type MemberKind,
  type MemberProcess,
  type MemberProcessOptions,
} from '../../members/member-process.js';
import { StoreFixture } from '../../members/store-fixture.js';

const { StatusRequest, StatusResponse } = etcdserverpb;

/** A running cluster with its clients. `end` stops everything. */
export class ClusterFixture extends StoreFixture {
  private readonly rpcClients = new Map<MemberProcess, RpcClient>();

  private constructor(readonly cluster: MemberCluster) {
    super();
  }

  static async start(
    size: number,
    options: Omit<MemberProcessOptions, 'place' | 'directory'> = {},
    kind: MemberKind = 'conclave',
    /** The program of another release. */
    program?: string,
  ): Promise<ClusterFixture> {
    const fixture = new ClusterFixture(await MemberCluster.create(kind, size, options));
    if (program !== undefined) for (const member of fixture.members) member.program = program;
    return fixture.started(fixture.cluster.start());
  }

  get members(): MemberProcess[] {
    return this.cluster.members;
  }

  /** Makes a client of these members; default: all members. */
  client(
    members: readonly MemberProcess[] = this.members,
    options: Partial<ClientOptions> = {},
  ): ConclaveClient {
    return this.connect({ endpoints: members.map(({ url }) => url), ...options });
  }

  async status(member: MemberProcess): Promise<etcdserverpb.StatusResponse> {
    const rpc = this.rpcClients.get(member) ?? new RpcClient(member.address);
    this.rpcClients.set(member, rpc);
    const outcome = await rpc.call('/etcdserverpb.Maintenance/Status', {}, StatusRequest, StatusResponse);
    if (!('ok' in outcome)) throw new Error(outcome.message);
    return outcome.ok;
  }

  /** Returns the leader. Throws while the members do not agree on one. */
  async leader(members: readonly MemberProcess[] = this.members): Promise<MemberProcess> {
    const views = await Promise.all(members.map((member) => this.status(member)));
    const leaders = new Set(views.map(({ leader }) => leader));
    const at = views.findIndex(({ header, leader }) => header?.member_id === leader);
    const member = members[at];
    if (leaders.size !== 1 || member === undefined) throw new Error('the members do not agree on a leader');
    return member;
  }

  protected async remove(): Promise<void> {
    for (const rpc of this.rpcClients.values()) rpc.close();
    await this.cluster.remove();
  }
}
