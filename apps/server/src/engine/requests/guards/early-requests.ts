import { Buffer } from 'node:buffer';
import { ProtocolError } from '@conclave/protocol';
import { type Clock } from '../../platform/clock.js';
import { type Reply, type RequestCaller, type RequestStream, type ResponseStream } from '../method.js';

/** The limit for the bytes of waiting requests. Further ones are refused with "too many requests". */
const waitingBytesMax = 64 << 20;
/** The memory of a waiting request besides its own bytes. */
const bytesPerRequest = 1_024;

/** A request that waits for this member's first leader. */
interface EarlyRequest {
  bytes: number;
  /** Starts the call, which may also refuse it. */
  readonly begin: () => void;
  readonly fail: (error: ProtocolError) => void;
}

/**
 * Requests that arrived before this member knew any leader, for example right after its start. They wait for
 * a leader as long as their callers do. A starting member of etcd does not serve yet, so clients wait for it,
 * and do not expect the error "no leader" then.
 *
 * Invariant: `bytes` is the sum over `waiting`; a request is in `waiting` until it starts, fails or is
 * cancelled.
 */
export class EarlyRequests {
  private readonly waiting = new Set<EarlyRequest>();
  private bytes = 0;

  constructor(private readonly clock: Clock) {}

  get count(): number {
    return this.waiting.size;
  }

  /** @param begin Makes the call again, with a copy of the request. */
  holdCall(
    request: Uint8Array,
    context: RequestCaller,
    reply: Reply,
    begin: (request: Uint8Array) => void,
  ): void {
    // Copied, because the transport's bytes are valid only during the call.
    const copy = Buffer.from(request);
    const early: EarlyRequest = {
      bytes: 0,
      begin: () => {
        context.onCancel = undefined;
        begin(copy);
      },
      fail: (error) => reply(error, undefined),
    };
    context.onCancel = () => this.remove(early);
    this.add(early, copy.length);
  }

  /**
   * @param open Opens the stream.
   * @param mayBegin Returns true when a message needs no leader, so that the stream may begin at once.
   */
  holdStream(
    responses: ResponseStream,
    open: () => RequestStream,
    mayBegin: (request: Uint8Array) => boolean,
  ): RequestStream {
    let stream: RequestStream | undefined;
    const messages: Buffer[] = [];
    let isHalfClosed = false;
    const begin = (): void => {
      stream = open();
      for (const message of messages.splice(0)) stream.message(message);
      if (isHalfClosed) stream.halfClose();
    };
    // A stream must not end while it is being opened.
    const fail = (error: ProtocolError): void => this.clock.defer(() => responses.end(error));
    const early: EarlyRequest = { bytes: 0, begin, fail };
    this.add(early, 0);
    return {
      message: (request) => {
        if (stream !== undefined) return stream.message(request);
        if (!this.waiting.has(early)) return;
        messages.push(Buffer.from(request));
        if (mayBegin(request)) this.take(early).begin();
        else this.grow(early, request.length);
      },
      halfClose: () => {
        isHalfClosed = true;
        stream?.halfClose();
      },
      cancel: () => {
        this.remove(early);
        stream?.cancel();
      },
    };
  }

  /** Starts all waiting requests. */
  beginAll(): void {
    for (const early of [...this.waiting]) {
      if (this.waiting.has(early)) this.take(early).begin();
    }
  }

  /** Refuses all waiting requests, because this member will not serve them. */
  failAll(error: ProtocolError): void {
    for (const early of [...this.waiting]) {
      if (this.waiting.has(early)) this.take(early).fail(error);
    }
  }

  private add(early: EarlyRequest, bytes: number): void {
    this.waiting.add(early);
    this.grow(early, bytesPerRequest + bytes);
  }

  private grow(early: EarlyRequest, bytes: number): void {
    early.bytes += bytes;
    this.bytes += bytes;
    if (this.bytes > waitingBytesMax) this.take(early).fail(ProtocolError.of('RequestTooManyRequests'));
  }

  private take(early: EarlyRequest): EarlyRequest {
    this.remove(early);
    return early;
  }

  private remove(early: EarlyRequest): void {
    if (this.waiting.delete(early)) this.bytes -= early.bytes;
  }
}
