import { decodeRangeResponse, decodeWatchResponse, etcdserverpb as pb } from '@conclave/protocol';
import { type Observable } from 'rxjs';
import { ConclaveError } from '../base/errors.js';
import {
  type CallOptions,
  type KvStore,
  type OpenWatch,
  type RequestStream,
  type StoreReplacement,
  type StreamObserver,
} from '../base/kv-store.js';
import { type Clock } from '../base/runtime.js';
import { type ServerInfo, serverInfo } from '../base/server-info.js';
import { type Metadata } from '../base/transport.js';
import { DeniedWatch } from './auth/denied-watch.js';
import { type Tokens } from './auth/tokens.js';
import { type Caller, type MessageCodec } from './connection/caller.js';
import { type ClusterConnection } from './connection/connection.js';
import { decodeLargeWatchResponse } from './connection/large-watch-response.js';
import { method } from './connection/method.js';
import { RangeStreams } from './connection/range-streams.js';
import { RemoteStream } from './connection/remote-stream.js';
import { RenewalStreams } from './connection/renewal-streams.js';
import { RevisionCheck } from './connection/revision-check.js';
import { WatchStreams } from './connection/watch-streams.js';

export interface RemoteKvStoreOptions {
  /** When true, watch and lease streams ask the member to refuse them while it has no leader. */
  readonly requireLeader: boolean;
  readonly clock: Clock;
}

const methods = {
  range: method('/etcdserverpb.KV/Range', 'read', pb.RangeRequest, { decode: decodeRangeResponse }),
  put: method('/etcdserverpb.KV/Put', 'write', pb.PutRequest, pb.PutResponse),
  deleteRange: method('/etcdserverpb.KV/DeleteRange', 'write', pb.DeleteRangeRequest, pb.DeleteRangeResponse),
  txn: method('/etcdserverpb.KV/Txn', 'write', pb.TxnRequest, pb.TxnResponse),
  readTxn: method('/etcdserverpb.KV/Txn', 'read', pb.TxnRequest, pb.TxnResponse),
  compact: method('/etcdserverpb.KV/Compact', 'write', pb.CompactionRequest, pb.CompactionResponse),
  // Granting a lease again does no harm. If the first answer was lost, that lease expires by itself.
  leaseGrant: method(
    '/etcdserverpb.Lease/LeaseGrant',
    'harmless',
    pb.LeaseGrantRequest,
    pb.LeaseGrantResponse,
  ),
  leaseGrantWithId: method(
    '/etcdserverpb.Lease/LeaseGrant',
    'write',
    pb.LeaseGrantRequest,
    pb.LeaseGrantResponse,
  ),
  leaseRevoke: method(
    '/etcdserverpb.Lease/LeaseRevoke',
    'harmless',
    pb.LeaseRevokeRequest,
    pb.LeaseRevokeResponse,
  ),
  leaseTimeToLive: method(
    '/etcdserverpb.Lease/LeaseTimeToLive',
    'harmless',
    pb.LeaseTimeToLiveRequest,
    pb.LeaseTimeToLiveResponse,
  ),
  leaseLeases: method(
    '/etcdserverpb.Lease/LeaseLeases',
    'harmless',
    pb.LeaseLeasesRequest,
    pb.LeaseLeasesResponse,
  ),
  watch: {
    ...method('/etcdserverpb.Watch/Watch', 'read', pb.WatchRequest, { decode: decodeWatchResponse }),
    decodeInSteps: decodeLargeWatchResponse,
  },
  leaseKeepAlive: method(
    '/etcdserverpb.Lease/LeaseKeepAlive',
    'read',
    pb.LeaseKeepAliveRequest,
    pb.LeaseKeepAliveResponse,
  ),
} as const;

/** Conclave reports 3.6 or later. */
const etcdBefore36 = /^3\.[0-5]\./;

/** The store that the members of a cluster serve. */
export class RemoteKvStore implements KvStore {
  readonly replaced$: Observable<StoreReplacement>;
  readonly revisionCheck: RevisionCheck;
  private readonly streamMetadata: Metadata;
  private readonly rangeStreams: RangeStreams;
  private readonly watchStreams: WatchStreams;
  private readonly renewals: RenewalStreams;

  constructor(
    private readonly connection: ClusterConnection,
    private readonly caller: Caller,
    private readonly tokens: Tokens,
    private readonly options: RemoteKvStoreOptions,
  ) {
    this.replaced$ = connection.identity.replaced$;
    this.revisionCheck = new RevisionCheck(connection, () =>
      this.mustAnswer(methods.readTxn, linearizable(pb.TxnRequest.create()), undefined),
    );
    this.streamMetadata = options.requireLeader ? { hasleader: 'true' } : {};
    this.rangeStreams = new RangeStreams(connection, caller, tokens);
    this.watchStreams = new WatchStreams(
      (observer) => this.open(methods.watch, observer),
      tokens,
      () => connection.identity.mark().revision,
    );
    this.renewals = new RenewalStreams((observer) => this.open(methods.leaseKeepAlive, observer), tokens);
  }

  /**
   * When the answer to a serializable read is older than what the client has seen, the read is made again as
   * a linearizable one.
   */
  async range(request: pb.RangeRequest, options?: CallOptions): Promise<pb.RangeResponse> {
    const answer = await this.caller.call(methods.range, request, options, request.serializable);
    if (answer !== undefined) return answer;
    return this.mustAnswer(methods.range, { ...request, serializable: false }, options);
  }

  put(request: pb.PutRequest, options?: CallOptions): Promise<pb.PutResponse> {
    return this.mustAnswer(methods.put, request, options);
  }

  deleteRange(request: pb.DeleteRangeRequest, options?: CallOptions): Promise<pb.DeleteRangeResponse> {
    return this.mustAnswer(methods.deleteRange, request, options);
  }

  async txn(request: pb.TxnRequest, options?: CallOptions): Promise<pb.TxnResponse> {
    if (!onlyReads(request)) return this.mustAnswer(methods.txn, request, options);
    // A member answers a transaction without operations, or with serializable reads only, from its own state.
    // That state may lag.
    const answer = await this.caller.call(methods.readTxn, request, options, true);
    if (answer !== undefined) return answer;
    const current = await this.mustAnswer(methods.readTxn, linearizable(request), options);
    return request.success.length + request.failure.length === 0 ? { ...current, responses: [] } : current;
  }

  compact(request: pb.CompactionRequest, options?: CallOptions): Promise<pb.CompactionResponse> {
    return this.mustAnswer(methods.compact, request, options);
  }

  leaseGrant(request: pb.LeaseGrantRequest, options?: CallOptions): Promise<pb.LeaseGrantResponse> {
    const codec = request.ID === 0n ? methods.leaseGrant : methods.leaseGrantWithId;
    return this.mustAnswer(codec, request, options, true);
  }

  async leaseRevoke(request: pb.LeaseRevokeRequest, options?: CallOptions): Promise<pb.LeaseRevokeResponse> {
    let mayBeRevoked = false;
    const onMaybeApplied = (): void => {
      mayBeRevoked = true;
    };
    try {
      return await this.mustAnswer({ ...methods.leaseRevoke, onMaybeApplied }, request, options);
    } catch (error) {
      // An earlier attempt of this call has revoked the lease, and its answer was lost.
      const revokedBefore =
        mayBeRevoked && error instanceof ConclaveError && error.code === 'lease-not-found';
      if (revokedBefore) return pb.LeaseRevokeResponse.create();
      throw error;
    }
  }

  leaseTimeToLive(
    request: pb.LeaseTimeToLiveRequest,
    options?: CallOptions,
  ): Promise<pb.LeaseTimeToLiveResponse> {
    return this.mustAnswer(methods.leaseTimeToLive, request, options, true);
  }

  leaseLeases(options?: CallOptions): Promise<pb.LeaseLeasesResponse> {
    return this.mustAnswer(methods.leaseLeases, pb.LeaseLeasesRequest.create(), options, true);
  }

  rangeStream(request: pb.RangeRequest, options?: CallOptions): AsyncIterable<pb.RangeResponse> | undefined {
    return this.rangeStreams.isSupported ? this.rangeStreams.open(request, options) : undefined;
  }

  watch(observer: StreamObserver<pb.WatchResponse>): RequestStream<pb.WatchRequest> {
    if (!this.tokens.areUsed) return this.open(methods.watch, observer);
    const denied = this.examined(observer);
    return denied.observe(this.open(methods.watch, denied));
  }

  watchRange(request: pb.WatchCreateRequest, observer: StreamObserver<pb.WatchResponse>): OpenWatch {
    return this.revisionCheck.watch(observer, (checked) => {
      if (!this.tokens.areUsed) return this.watchStreams.watch(request, checked);
      const denied = this.examined(checked);
      return denied.observe(this.watchStreams.watch(request, denied));
    });
  }

  leaseKeepAlive(
    observer: StreamObserver<pb.LeaseKeepAliveResponse>,
  ): RequestStream<pb.LeaseKeepAliveRequest> {
    return this.renewals.join(observer);
  }

  expediteReconnection(): () => void {
    return this.connection.pauses.expedite();
  }

  get [serverInfo](): ServerInfo {
    const { identity, version } = this.connection;
    return { clusterId: identity.clusterId, compactionLosesDeletes: etcdBefore36.test(version) };
  }

  private examined(observer: StreamObserver<pb.WatchResponse>): DeniedWatch {
    // A transaction without operations needs a valid token and no permission.
    return new DeniedWatch(observer, this.tokens, () => this.txn(pb.TxnRequest.create()));
  }

  private open<Q, S extends { header: pb.ResponseHeader | undefined }>(
    codec: MessageCodec<Q, S>,
    observer: StreamObserver<S>,
  ): RemoteStream<Q, S> {
    return new RemoteStream(
      this.connection,
      this.tokens,
      codec,
      this.streamMetadata,
      observer,
      this.options.clock,
    );
  }

  /**
   * Rejects when there is no answer. With `localRevision` the header carries the revision of the member
   * itself, which may lag without meaning anything.
   */
  private async mustAnswer<Q, S extends { header: pb.ResponseHeader | undefined }>(
    codec: MessageCodec<Q, S>,
    request: Q,
    options: CallOptions | undefined,
    localRevision = false,
  ): Promise<S> {
    const answer = await this.caller.call(codec, request, options, localRevision ? 'ignored' : false);
    if (answer === undefined)
      throw new ConclaveError('server', 'a member responded with an older revision', true);
    return answer;
  }
}

function onlyReads(request: pb.TxnRequest): boolean {
  const reads = (op: pb.RequestOp): boolean => {
    if (op.request?.$case === 'request_txn') return onlyReads(op.request.value);
    return op.request === undefined || op.request.$case === 'request_range';
  };
  return request.success.every(reads) && request.failure.every(reads);
}

/**
 * An empty transaction, for use inside another one. Members answer locally only if every operation is a
 * serializable read. So this operation makes the whole transaction linearizable, and unlike a read it needs
 * no permission.
 */
const nothing: pb.RequestOp = { request: { $case: 'request_txn', value: pb.TxnRequest.create() } };

/**
 * Returns the same transaction with linearizable reads. A transaction without operations gets one that does
 * nothing.
 */
function linearizable(request: pb.TxnRequest): pb.TxnRequest {
  const convert = (op: pb.RequestOp): pb.RequestOp => {
    if (op.request?.$case === 'request_txn') {
      return { request: { $case: 'request_txn', value: linearizable(op.request.value) } };
    }
    if (op.request?.$case !== 'request_range') return op;
    return { request: { $case: 'request_range', value: { ...op.request.value, serializable: false } } };
  };
  if (request.success.length + request.failure.length === 0) {
    return { ...request, success: [nothing], failure: [nothing] };
  }
  return { ...request, success: request.success.map(convert), failure: request.failure.map(convert) };
}
