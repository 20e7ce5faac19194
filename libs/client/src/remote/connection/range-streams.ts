import { decodeRangeStreamResponse, etcdserverpb as pb, GrpcStatus } from '@conclave/protocol';
import { asConclaveError, classify, toConclaveError } from '../../base/error-mapping.js';
import { type ConclaveError, StoreReplacedError, UnavailableError } from '../../base/errors.js';
import { type CallOptions } from '../../base/kv-store.js';
import { TransportError } from '../../base/transport.js';
import { type Authorization, type Tokens } from '../auth/tokens.js';
import { type Caller } from './caller.js';
import { type ClusterConnection } from './connection.js';
import { type Link } from './link.js';
import { pulled } from './pulled-stream.js';

const path = '/etcdserverpb.KV/RangeStream';

/** Reads ranges as streams, when both the member and the transport support it. etcd does since 3.7. */
export class RangeStreams {
  private isRefused = false;

  constructor(
    private readonly connection: ClusterConnection,
    private readonly caller: Caller,
    private readonly tokens: Tokens,
  ) {}

  /** False after a member answered that it does not know the method. */
  get isSupported(): boolean {
    return !this.isRefused;
  }

  /**
   * The time limit of the call applies only to the wait for a connection and a token.
   *
   * @throws ConclaveError during the iteration. The error is retryable when the rest of the range can be read
   * in another way.
   */
  async *open(request: pb.RangeRequest, call: CallOptions | undefined): AsyncGenerator<pb.RangeResponse> {
    const { link, authorization: used } = await this.caller.prepareStream(path, call);
    try {
      for await (const chunk of this.chunks(link, request, used, call?.signal)) {
        const { range_response: piece } = chunk;
        if (piece === undefined) continue;
        this.check(piece.header, link);
        yield piece;
      }
    } catch (caught) {
      if (!(caught instanceof TransportError)) throw asConclaveError(caught);
      throw this.failure(caught, link, used);
    }
  }

  private chunks(
    link: Link,
    request: pb.RangeRequest,
    { metadata }: Authorization,
    signal: AbortSignal | undefined,
  ): AsyncIterable<pb.RangeStreamResponse> {
    const bytes = pb.RangeRequest.encode(request).finish();
    return pulled(
      (observer) => {
        const stream = link.serverStream(path, bytes, { metadata }, observer);
        if (stream !== undefined) return stream;
        throw new TransportError(
          GrpcStatus.Unimplemented,
          'the transport does not support response streams',
          false,
        );
      },
      decodeRangeStreamResponse,
      signal,
    );
  }

  private check(header: pb.ResponseHeader | undefined, link: Link): void {
    const { identity } = this.connection;
    if (identity.admit(header, { ...identity.mark(), revision: 0n }) !== 'foreign') return;
    const error = new StoreReplacedError(`${link.endpoint} responded for another cluster`, {
      endpoint: link.endpoint,
    });
    this.connection.drop(link, error);
    throw error;
  }

  private failure(error: TransportError, link: Link, used: Authorization): ConclaveError {
    const { endpoint } = link;
    if (error.code === GrpcStatus.Unimplemented) {
      this.isRefused = true;
      return new UnavailableError(`${endpoint} does not implement ${path}`, { cause: error, endpoint });
    }
    if (this.tokens.judge(used, error) === 'renewable') {
      return new UnavailableError(`${path}: ${error.message}`, { cause: error, endpoint });
    }
    this.connection.report(link, classify(error));
    return toConclaveError(error, endpoint);
  }
}
