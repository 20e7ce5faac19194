import { type etcdserverpb as pb } from '@conclave/protocol';
import { type Observable, of } from 'rxjs';
import { type Revision } from '../../base/entry.js';
import { InvalidArgumentError, UnavailableError } from '../../base/errors.js';
import { type CallOptions } from '../../base/kv-store.js';
import { heldUntil, heldWhileSubscribed, type Holder } from '../../base/process-hold.js';
import { type Tokens } from '../auth/tokens.js';
import { type Caller } from '../connection/caller.js';
import { type ClusterConnection } from '../connection/connection.js';
import { parseEndpoint } from '../connection/endpoint.js';
import { adminCodec, type AdminMessages, type AdminMethod } from './admin-methods.js';
import { type SnapshotChunk, snapshotChunks } from './snapshot-stream.js';

export interface MemberInfo {
  readonly id: bigint;
  /** Empty until the member was started for the first time. */
  readonly name: string;
  readonly peerUrls: readonly string[];
  /** The client URLs that the member advertises; empty until it was started for the first time. */
  readonly clientUrls: readonly string[];
  /** A learner has no vote and serves serializable reads only. */
  readonly isLearner: boolean;
}

export interface MemberStatus {
  readonly endpoint: string;
  readonly clusterId: bigint;
  readonly memberId: bigint;
  /** The ID of the leader; 0n while the member has no known leader. */
  readonly leaderId: bigint;
  readonly version: string;
  readonly revision: Revision;
  readonly raftTerm: bigint;
  readonly raftIndex: bigint;
  readonly appliedIndex: bigint;
  /** The size of the member's database on disk. */
  readonly databaseBytes: bigint;
  readonly isLearner: boolean;
  /** The problems that the member reports, such as alarms. */
  readonly errors: readonly string[];
}

export interface AdminCallOptions extends CallOptions {
  /** Sends the request to this member only. Default: any member. */
  readonly endpoint?: string;
}

/** Membership and administration of the cluster: `client.cluster`. */
export interface ClusterApi {
  /**
   * Lists all members, including learners. With `linearizable` (default true), the leader confirms the list. etcd
   * before 3.5 always returns the connected member's local list.
   */
  members(options?: CallOptions & { readonly linearizable?: boolean }): Promise<readonly MemberInfo[]>;
  /**
   * The status of one member. The request goes over a connection of its own, whether or not the client uses
   * that member.
   *
   * @throws InvalidArgumentError when the endpoint is not an address; TlsError, UnavailableError,
   * TimeoutError (rejects).
   */
  status(endpoint: string, options?: CallOptions): Promise<MemberStatus>;
  /**
   * Calls a method of etcd's Cluster, Maintenance or Auth service. Most require the role `root`. `status`,
   * `defragment` and `hashKv` concern the member that receives them, and only the leader accepts
   * `moveLeader`, so set `endpoint` for these.
   *
   * @throws MaybeAppliedError when a change was not acknowledged, or any other ConclaveError (rejects).
   */
  call<M extends AdminMethod>(
    method: M,
    request: AdminMessages[M][0],
    options?: AdminCallOptions,
  ): Promise<AdminMessages[M][1]>;
  /**
   * Streams a snapshot from the connected member. `timeoutMs` limits only the wait for a connection. An
   * interrupted stream cannot be resumed.
   *
   * @throws ConclaveError during the iteration.
   */
  snapshot(options?: CallOptions): AsyncIterable<SnapshotChunk>;
  /** Emits the endpoints in use now, then after each change. Completes when the client is closed. */
  readonly endpoints$: Observable<readonly string[]>;
}

/** The cluster of remote members. */
export class RemoteCluster implements ClusterApi {
  readonly endpoints$: Observable<readonly string[]>;

  constructor(
    private readonly connection: ClusterConnection,
    private readonly caller: Caller,
    private readonly tokens: Tokens,
  ) {
    this.endpoints$ = connection.endpoints$;
  }

  async members(
    options: CallOptions & { readonly linearizable?: boolean } = {},
  ): Promise<readonly MemberInfo[]> {
    const request = { linearizable: options.linearizable ?? true };
    const answer = await this.call('memberList', request, options);
    return answer.members.map((member) => ({
      id: member.ID,
      name: member.name,
      peerUrls: member.peerURLs,
      clientUrls: member.clientURLs,
      isLearner: member.isLearner,
    }));
  }

  async status(endpoint: string, options: CallOptions = {}): Promise<MemberStatus> {
    parseEndpoint(endpoint);
    const status = await this.caller.callMember(endpoint, adminCodec('status')!, {}, options, 'on demand');
    return statusOf(endpoint, status);
  }

  async call<M extends AdminMethod>(
    name: M,
    request: AdminMessages[M][0],
    options: AdminCallOptions = {},
  ): Promise<AdminMessages[M][1]> {
    const codec = adminCodec(name);
    if (codec === undefined) throw new InvalidArgumentError(`method: unknown method '${name}'`);
    const { endpoint } = options;
    if (endpoint !== undefined) return this.caller.callMember(endpoint, codec, request, options);
    // A response is only withheld when its revision is checked.
    return (await this.caller.call(codec, request, options, 'ignored'))!;
  }

  async *snapshot(options: CallOptions = {}): AsyncGenerator<SnapshotChunk, void> {
    // Unlike a stream, a unary call is retried until a member responds.
    await this.call('status', {}, options);
    yield* snapshotChunks(this.caller, this.tokens, options);
  }
}

function statusOf(endpoint: string, status: pb.StatusResponse): MemberStatus {
  return {
    endpoint,
    clusterId: status.header?.cluster_id ?? 0n,
    memberId: status.header?.member_id ?? 0n,
    leaderId: status.leader,
    version: status.version,
    revision: status.header?.revision ?? 0n,
    raftTerm: status.raftTerm,
    raftIndex: status.raftIndex,
    appliedIndex: status.raftAppliedIndex,
    databaseBytes: status.dbSize,
    isLearner: status.isLearner,
    errors: status.errors,
  };
}

const noMembers = (): Promise<never> =>
  Promise.reject(new UnavailableError('this client has no members to ask'));

/** For a client whose store has no members, such as the store of tests. */
export const noCluster: ClusterApi = {
  members: noMembers,
  status: noMembers,
  call: noMembers,
  snapshot: () => ({ [Symbol.asyncIterator]: () => ({ next: noMembers }) }),
  endpoints$: of([]),
};

/** Wraps the cluster so that the process keeps running while a caller waits for an answer. */
export function heldCluster(cluster: ClusterApi, holder: Holder, calls: Holder = holder): ClusterApi {
  return {
    members: (options) => heldUntil(calls, () => cluster.members(options)),
    status: (endpoint, options) => heldUntil(calls, () => cluster.status(endpoint, options)),
    call: (name, request, options) => heldUntil(calls, () => cluster.call(name, request, options)),
    async *snapshot(options) {
      const release = holder.hold?.();
      try {
        yield* cluster.snapshot(options);
      } finally {
        release?.();
      }
    },
    endpoints$: heldWhileSubscribed(holder, cluster.endpoints$),
  };
}
