import { Buffer } from 'node:buffer';
import { type IncomingMessage, type ServerResponse } from 'node:http';
import { GrpcStatus, joined, type ProtocolError } from '@conclave/protocol';
import { type RequestCaller, type UnaryMethod } from '../engine/requests/method.js';
import { type BodyHandler, BodyReader, type BodyReading, type GatewayLimits } from './body-reader.js';
import { type HttpFailure, sendFailure } from './http-error.js';
import { slicedFromBytes } from './json-writer.js';
import { type MethodCodec } from './message-codec.js';
import { contextOf, timeoutOf } from './request-context.js';
import { keepUntilRead } from './kept-answer.js';
import { sendInSlices } from './sliced-response.js';

const empty = new Uint8Array(0);

/**
 * One HTTP request to a unary method. The body has at most one JSON object, and the answer has one.
 *
 * Invariant: exactly one of answer, failure and disconnect ends the exchange. `isOver` is true after that.
 */
export class UnaryExchange implements BodyHandler {
  private readonly context: RequestCaller;
  private readonly body: BodyReader;
  private readonly timeoutMs: number | undefined;
  private request: Uint8Array | undefined;
  private timer: NodeJS.Timeout | undefined;
  private isOver = false;

  constructor(
    request: IncomingMessage,
    private readonly response: ServerResponse,
    private readonly method: UnaryMethod,
    private readonly codec: MethodCodec,
    private readonly limits: GatewayLimits & BodyReading,
  ) {
    this.context = contextOf(request);
    this.timeoutMs = timeoutOf(request);
    this.startTimer(limits.bodyTimeoutMs, {
      code: GrpcStatus.DeadlineExceeded,
      message: `the body did not arrive within ${limits.bodyTimeoutMs} ms`,
      httpStatus: 408,
    });
    this.body = new BodyReader(request, codec, limits, this);
    response.on('close', () => this.disconnected());
  }

  message(request: Uint8Array): void {
    if (this.request === undefined) this.request = request;
    else
      this.failed({
        code: GrpcStatus.InvalidArgument,
        message: 'the body must be one JSON object, not several',
      });
  }

  ended(): void {
    clearTimeout(this.timer);
    if (this.timeoutMs !== undefined) {
      this.startTimer(this.timeoutMs, {
        code: GrpcStatus.DeadlineExceeded,
        message: 'context deadline exceeded',
      });
    }
    this.method.call(this.request ?? empty, this.context, (error, response) =>
      this.replied(error, response && joined(response)),
    );
  }

  failed(failure: HttpFailure): void {
    if (!this.finish()) return;
    this.body.stop();
    // The rest of the body was not read, so the connection cannot be used for another request.
    sendFailure(this.response, failure, { connection: 'close' });
  }

  private startTimer(delayMs: number, failure: HttpFailure): void {
    this.timer = setTimeout(() => {
      this.failed(failure);
      this.cancel();
    }, delayMs);
    this.timer.unref();
  }

  private replied(error: ProtocolError | undefined, message: Uint8Array | undefined): void {
    if (!this.finish()) return;
    if (error !== undefined || message === undefined) {
      sendFailure(
        this.response,
        error ?? { code: GrpcStatus.Internal, message: 'the method returned no response' },
      );
    } else if (message.length < slicedFromBytes) {
      const body = this.codec.responses.write(message);
      this.response.writeHead(200, {
        'content-type': 'application/json',
        'content-length': Buffer.byteLength(body),
      });
      this.response.end(body);
    } else {
      this.response.writeHead(200, { 'content-type': 'application/json' });
      const kept = keepUntilRead(this.limits.memory, message, this.response);
      sendInSlices(this.response, this.codec.responses.pieces(message), () => kept.goesOn());
    }
  }

  private disconnected(): void {
    this.body.stop();
    if (this.finish()) this.cancel();
  }

  private cancel(): void {
    const { onCancel } = this.context;
    this.context.onCancel = undefined;
    onCancel?.();
  }

  /** Returns true only for the first call, so that the exchange ends once. */
  private finish(): boolean {
    if (this.isOver) return false;
    this.isOver = true;
    clearTimeout(this.timer);
    return true;
  }
}
