import { etcdserverpb, GrpcStatus, ProtocolError, WireWriter } from '@conclave/protocol';
import { nobody } from '../../auth/caller.js';
import { asProtocolError, decodeRequest } from '../decode.js';
import { leaderKeepAlive } from '../leader-answers.js';
import { type RequestCaller, type RequestStream, type ResponseStream, type StreamMethod } from '../method.js';
import { type MemberComponents } from '../member-components.js';

/**
 * The limit for waiting renewals in one stream. More of them end the stream, because its caller does not read
 * the answers.
 */
const waitingMax = 10_000;

/**
 * LeaseKeepAlive. Each message renews one lease and gets one response with the new TTL, or with 0 when
 * there is no such lease. Responses name their lease, and can overtake each other. The leader renews the lease,
 * whichever member gets the message.
 */
export function keepAliveMethod(parts: MemberComponents): StreamMethod {
  return { kind: 'stream', open: (context, responses) => new KeepAliveStream(parts, context, responses) };
}

class KeepAliveStream implements RequestStream {
  private waiting = 0;
  private halfClosed = false;
  private ended = false;

  constructor(
    private readonly parts: MemberComponents,
    private readonly context: RequestCaller,
    private readonly responses: ResponseStream,
  ) {}

  message(bytes: Uint8Array): void {
    if (this.ended) return;
    let id: bigint;
    try {
      id = decodeRequest(etcdserverpb.LeaseKeepAliveRequest, bytes).ID;
    } catch (error) {
      return this.end(asProtocolError(error));
    }
    if (++this.waiting > waitingMax) return this.end(undefined);
    // The response has the revision from before the renewal.
    const revision = this.parts.store.currentRevision;
    const client = { caller: this.context.caller ?? nobody, isAwaited: () => !this.ended };
    leaderKeepAlive(this.parts, client, id, (error, ttlSeconds) => {
      if (error === undefined) return this.answer(id, revision, ttlSeconds);
      // etcd has this error when leadership could not be confirmed.
      const isLost = error.reason === 'NotLeader';
      this.end(isLost ? ProtocolError.unnamed(GrpcStatus.Unknown, 'not a primary lessor') : error);
    });
  }

  halfClose(): void {
    this.halfClosed = true;
    this.endWhenAnswered();
  }

  cancel(): void {
    this.ended = true;
  }

  private answer(id: bigint, revision: number, ttlSeconds: number): void {
    if (this.ended) return;
    this.waiting--;
    const body = new WireWriter(32).bigint(2, id).uint(3, ttlSeconds).take();
    this.responses.send(this.parts.header.response(revision, body));
    this.endWhenAnswered();
  }

  private endWhenAnswered(): void {
    if (this.halfClosed && this.waiting === 0) this.end(undefined);
  }

  private end(error: ProtocolError | undefined): void {
    if (this.ended) return;
    this.ended = true;
    this.responses.end(error);
  }
}
