import { type etcdserverpb, GrpcStatus } from '@conclave/protocol';
import { Buffer } from 'node:buffer';
import { abortable } from '../../base/cancellation.js';
import { asConclaveError, classify, toConclaveError } from '../../base/error-mapping.js';
import { type ConclaveError, StoreReplacedError, UnavailableError } from '../../base/errors.js';
import { type RequestStream, type StreamObserver } from '../../base/kv-store.js';
import { type Clock, type Timer } from '../../base/runtime.js';
import { SlicedWork, type Steps } from '../../base/sliced-work.js';
import { Stop } from '../../base/stop.js';
import { type Metadata, TransportError, type TransportStream } from '../../base/transport.js';
import { canHang } from '../auth/hanging-token.js';
import { type Authorization, type Tokens } from '../auth/tokens.js';
import { type MessageCodec } from './caller.js';
import { type ClusterConnection } from './connection.js';
import { type Link } from './link.js';
import { type ReadMark } from './store-identity.js';

interface Headed {
  readonly header: etcdserverpb.ResponseHeader | undefined;
}

/** A smaller message is decoded at once, unless others wait. */
const largeBytes = 8 * 1024;
/** A stream has no time limit, so its token is checked at this interval until the first response arrives. */
const tokenCheckMs = 2_000;

/**
 * A stream on the current link, or on the next one. Messages wait here until there is a link. The stream
 * never moves to another link: when its link fails the stream ends, and its owner opens a new one.
 */
export class RemoteStream<Q, S extends Headed> implements RequestStream<Q> {
  private readonly waiting: Uint8Array[] = [];
  private readonly stop = new Stop();
  private readonly decoding: SlicedWork;
  private link: Link | undefined;
  private stream: TransportStream | undefined;
  private used: Authorization | undefined;
  private tokenTimer: Timer | undefined;

  constructor(
    private readonly connection: ClusterConnection,
    private readonly tokens: Tokens,
    private readonly codec: MessageCodec<Q, S>,
    /** Metadata besides the token. */
    private readonly metadata: Metadata,
    private readonly observer: StreamObserver<S>,
    private readonly clock: Clock,
  ) {
    this.decoding = new SlicedWork(clock);
    void this.begin();
  }

  /** The authorization with which the stream was opened; undefined before. */
  get authorization(): Authorization | undefined {
    return this.used;
  }

  send(message: Q): void {
    if (this.stop.aborted) return;
    const bytes = this.codec.encode(message);
    if (this.stream === undefined) this.waiting.push(bytes);
    else this.stream.send(bytes);
  }

  cancel(why: 'done' | 'stalled' = 'done'): void {
    if (this.stop.aborted) return;
    this.end();
    this.stream?.cancel();
    if (why === 'stalled') this.doubt();
  }

  /** Asks the member of this stream's link for a sign of life. */
  doubt(): void {
    if (this.link !== undefined) this.connection.check(this.link);
  }

  private async begin(): Promise<void> {
    try {
      const link = await this.connection.acquire(this.stop);
      this.open(link, this.tokens.now() ?? (await abortable(this.tokens.on(link), this.stop)));
    } catch (error) {
      this.finish(asConclaveError(error));
    }
  }

  private open(link: Link, authorization: Authorization): void {
    if (this.stop.aborted) return;
    this.link = link;
    this.used = authorization;
    if (canHang(authorization)) this.scheduleTokenCheck(link);
    const stream = link.stream(
      this.codec.path,
      { metadata: { ...authorization.metadata, ...this.metadata } },
      {
        message: (bytes) => this.onMessage(bytes, link),
        end: (error) => this.onEnd(error, link),
      },
    );
    // The transport may have failed at once; then `finish` has run already.
    if (this.stop.aborted) return stream.cancel();
    this.stream = stream;
    for (const bytes of this.waiting.splice(0)) stream.send(bytes);
  }

  private scheduleTokenCheck(link: Link): void {
    this.tokenTimer = this.clock.setTimer(tokenCheckMs, () => void this.checkToken(link));
  }

  private async checkToken(link: Link): Promise<void> {
    await this.connection.checkToken(link);
    if (this.tokenTimer === undefined) return;
    if (this.used === this.tokens.now()) return this.scheduleTokenCheck(link);
    this.stream?.cancel();
    const message = `${this.codec.path}: no response; it reopens with a new token`;
    this.finish(new UnavailableError(message, { endpoint: link.endpoint }));
  }

  private stopTokenChecks(): void {
    this.tokenTimer?.cancel();
    this.tokenTimer = undefined;
  }

  private onMessage(bytes: Uint8Array, link: Link): void {
    if (this.stop.aborted) return;
    this.stopTokenChecks();
    // The revision in the header of a stream is that of the member itself. It may lag behind what other calls
    // have seen.
    const mark = { ...this.connection.identity.mark(), revision: 0n };
    // The bytes are valid only during this call.
    if (bytes.length >= largeBytes || !this.decoding.isIdle)
      return this.decoding.add(this.receive(Buffer.from(bytes), link, mark));
    let message: S;
    try {
      message = this.codec.decode(bytes);
    } catch (error) {
      return this.onUndecodable(error, link);
    }
    this.deliver(message, link, mark);
  }

  private *receive(bytes: Uint8Array, link: Link, mark: ReadMark): Steps {
    const { codec } = this;
    let message: S;
    try {
      message = codec.decodeInSteps === undefined ? codec.decode(bytes) : yield* codec.decodeInSteps(bytes);
    } catch (error) {
      return this.onUndecodable(error, link);
    }
    this.deliver(message, link, mark);
  }

  private onUndecodable(cause: unknown, link: Link): void {
    const message = `${this.codec.path}: undecodable message`;
    const broken = new TransportError(GrpcStatus.Internal, message, true, { cause });
    this.stream?.cancel();
    this.finish(toConclaveError(broken, link.endpoint));
  }

  private deliver(message: S, link: Link, mark: ReadMark): void {
    link.noteHeader(message.header);
    const verdict = this.connection.identity.admit(message.header, mark);
    if (verdict !== 'foreign') return this.observer.next(message);
    const error = new StoreReplacedError(`${link.endpoint} responded for another cluster`, {
      endpoint: link.endpoint,
    });
    this.stream?.cancel();
    this.connection.drop(link, error);
    this.finish(error);
  }

  private onEnd(error: TransportError | undefined, link: Link): void {
    // The messages must be judged before another link may reach another cluster.
    this.decoding.flush();
    if (this.stop.aborted) return;
    if (error === undefined) {
      return this.finish(new UnavailableError(`${this.codec.path} was closed by ${link.endpoint}`));
    }
    if (this.used !== undefined && this.tokens.judge(this.used, error) === 'renewable') {
      return this.finish(
        new UnavailableError(`${this.codec.path}: ${error.message}; it reopens with a new token`, {
          cause: error,
          endpoint: link.endpoint,
        }),
      );
    }
    this.connection.report(link, classify(error));
    this.finish(toConclaveError(error, link.endpoint));
  }

  private finish(error: ConclaveError): void {
    if (this.stop.aborted) return;
    this.end();
    this.observer.error(error);
  }

  private end(): void {
    this.stop.abort();
    this.decoding.stop();
    this.stopTokenChecks();
  }
}
