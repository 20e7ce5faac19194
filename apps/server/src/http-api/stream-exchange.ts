import { type IncomingMessage, type ServerResponse } from 'node:http';
import { GrpcStatus, ProtocolError } from '@conclave/protocol';
import { type RequestStream, type ResponseStream, type StreamMethod } from '../engine/requests/method.js';
import { type BodyHandler, BodyReader, type BodyReading } from './body-reader.js';
import { failureLine, type HttpFailure, httpStatusOf } from './http-error.js';
import { type MethodCodec } from './message-codec.js';
import { contextOf, timeoutOf } from './request-context.js';
import { ResultLines } from './result-lines.js';

const empty = new Uint8Array(0);
const headers = { 'content-type': 'application/json', 'x-content-type-options': 'nosniff' } as const;

/**
 * One HTTP request to a streaming method. The body has JSON objects, and the answer has one line per message.
 * The end of the body half-closes the stream. The method decides whether that ends it: a watch goes on, a
 * keep-alive ends.
 *
 * Invariant: after `isOver` nothing is sent, and the method is told nothing. `cancel` is called at most
 * once, and never after the method has ended the stream itself.
 */
export class StreamExchange implements BodyHandler, ResponseStream {
  onDrain: (() => void) | undefined;
  private readonly body: BodyReader;
  private readonly lines: ResultLines;
  private readonly stream: RequestStream;
  private timer: NodeJS.Timeout | undefined;
  private isOver = false;
  private messages = 0;

  constructor(
    request: IncomingMessage,
    private readonly response: ServerResponse,
    method: StreamMethod,
    private readonly codec: MethodCodec,
    reading: BodyReading,
    private readonly onOver: (exchange: StreamExchange) => void,
  ) {
    this.body = new BodyReader(request, codec, reading, this);
    this.lines = new ResultLines(response, codec.responses, () => this.drained());
    this.stream = method.open(contextOf(request), this);
    response.on('close', () => this.disconnected());
    const timeoutMs = timeoutOf(request);
    if (timeoutMs !== undefined) this.startTimer(timeoutMs);
  }

  send(message: Uint8Array): boolean {
    if (this.isOver) return true;
    if (!this.response.headersSent) this.response.writeHead(200, headers);
    return this.lines.send(message);
  }

  end(error?: ProtocolError): void {
    if (!this.finish()) return;
    if (error !== undefined) {
      this.sendFailure(error);
      return;
    }
    if (!this.response.headersSent) this.response.writeHead(200, headers);
    this.lines.end();
  }

  message(request: Uint8Array): void {
    if (this.isOver) return;
    this.messages++;
    if (this.isBidirectional || this.messages === 1) this.stream.message(request);
    else
      this.failed({
        code: GrpcStatus.InvalidArgument,
        message: 'the body must be one JSON object, not several',
      });
  }

  ended(): void {
    if (this.isOver) return;
    if (this.messages === 0 && !this.isBidirectional) this.stream.message(empty);
    if (!this.isOver) this.stream.halfClose();
  }

  failed(failure: HttpFailure): void {
    if (!this.finish()) return;
    this.stream.cancel();
    this.response.shouldKeepAlive = false;
    this.sendFailure(failure);
  }

  /** Ends the stream because the member stops, with a last line that says so. */
  stop(): void {
    this.failed(ProtocolError.of('Stopped'));
  }

  private get isBidirectional(): boolean {
    return this.codec.kind === 'bidi_streaming';
  }

  private sendFailure(failure: HttpFailure): void {
    if (!this.response.headersSent) this.response.writeHead(httpStatusOf(failure), headers);
    this.lines.end(failureLine(failure));
  }

  private startTimer(timeoutMs: number): void {
    const failure = { code: GrpcStatus.DeadlineExceeded, message: 'context deadline exceeded' };
    this.timer = setTimeout(() => this.failed(failure), timeoutMs);
    this.timer.unref();
  }

  private drained(): void {
    if (!this.isOver) this.onDrain?.();
  }

  private disconnected(): void {
    if (this.finish()) this.stream.cancel();
  }

  /** Returns true only for the first call, so that the exchange ends once. */
  private finish(): boolean {
    if (this.isOver) return false;
    this.isOver = true;
    clearTimeout(this.timer);
    this.body.stop();
    this.onOver(this);
    return true;
  }
}
