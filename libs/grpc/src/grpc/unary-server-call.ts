import { type Buffer } from 'node:buffer';
import { joined, lengthOf, type Pieces } from '../pieces.js';
import { GrpcStatus } from '../status.js';
import { gzip } from './compression.js';
import { prefixBytes, writePrefix } from './message-reader.js';
import { type UnaryRoute } from './route.js';
import { BaseServerCall } from './server-call.js';
import { type UnaryCall } from './service.js';
import { gzipResponseHeaders, okTrailers, responseHeaders } from './status-fields.js';

/** The prefix of the message being sent. The core copies it at once, so all calls share this buffer. */
const prefix = new Uint8Array(prefixBytes);

const unreadAnswers =
  'grpc: this client has not read its earlier responses; read them first, or request less at a time';

const cardinalityViolation = 'cardinality violation: received';

/**
 * A unary call of a server. Usually the request is one uncompressed message in a single DATA frame that ends
 * the stream. The method then gets a view of the received bytes, and nothing is copied or stored.
 */
export class UnaryServerCall extends BaseServerCall implements UnaryCall {
  onCancel: (() => void) | undefined = undefined;
  declare protected readonly route: UnaryRoute;
  /** The request, if it arrived in several parts. */
  private request: Uint8Array | undefined = undefined;

  override data(buffer: Buffer, start: number, end: number, endStream: boolean): void {
    const length = end - start;
    this.host.connection.consumed(this.stream, length);
    if (this.isDone) return;
    if (
      endStream &&
      this.reader === undefined &&
      isWholeMessage(buffer, start, length, this.route.maxReceiveBytes)
    ) {
      const { stats } = this.route;
      stats.messagesReceived++;
      stats.bytesReceived += length - prefixBytes;
      this.dispatch(buffer.subarray(start + prefixBytes, end));
    } else {
      this.assemble(buffer.subarray(start, end), endStream);
    }
  }

  respond(message: Pieces): void {
    if (this.isDone) return;
    const length = lengthOf(message);
    if (length > this.host.maxSendBytes) {
      const text = `grpc: trying to send message larger than max (${length} vs. ${this.host.maxSendBytes})`;
      this.fail(GrpcStatus.ResourceExhausted, text);
      return;
    }
    if (!this.host.connection.mayQueue(length)) {
      this.fail(GrpcStatus.ResourceExhausted, unreadAnswers);
      return;
    }
    const isCompressed = this.route.isGzip && length >= this.host.gzipMinBytes;
    const sent = isCompressed ? gzip(joined(message)) : message;
    const sentLength = isCompressed ? lengthOf(sent) : length;
    writePrefix(prefix, 0, isCompressed, sentLength);
    const headers = isCompressed ? gzipResponseHeaders : responseHeaders;
    this.host.connection.respondUnary(this.stream, headers, prefix, sent, okTrailers);
    const { stats } = this.route;
    stats.messagesSent++;
    stats.bytesSent += sentLength;
    this.finish(GrpcStatus.OK);
  }

  override writable(): void {}

  protected override notifyCancel(): void {
    const { onCancel } = this;
    if (onCancel === undefined) return;
    this.onCancel = undefined;
    try {
      onCancel();
    } catch (error) {
      this.host.defect(error, this.path);
    }
  }

  private dispatch(request: Uint8Array): void {
    try {
      this.route.method.handle(request, this);
    } catch (error) {
      this.failWithDefect(error);
    }
  }

  /**
   * Handles a request that arrives in parts, is compressed, or is malformed. The method is called when the
   * client has ended its side.
   */
  private assemble(view: Uint8Array, endStream: boolean): void {
    const reader = this.requireReader();
    reader.push(view);
    for (let message = this.nextMessage(); message !== undefined; message = this.nextMessage()) {
      if (this.request !== undefined) {
        this.fail(GrpcStatus.Internal, `${cardinalityViolation} more than one request message`);
        return;
      }
      // The message may be a view of the received bytes, which are valid only during this call. So it is
      // copied if it must wait.
      this.request = endStream ? message : reader.owned(message);
    }
    if (this.isDone) return;
    reader.settle();
    if (!endStream) return this.keep(reader.keptBytes + (this.request?.length ?? 0));
    if (!reader.isBetweenMessages) this.fail(GrpcStatus.Internal, 'unexpected EOF');
    else if (this.request === undefined)
      this.fail(GrpcStatus.Internal, `${cardinalityViolation} no request message`);
    else this.dispatch(this.request);
  }
}

function isWholeMessage(buffer: Buffer, start: number, length: number, maxBytes: number): boolean {
  const messageLength = length - prefixBytes;
  return (
    messageLength >= 0 &&
    messageLength <= maxBytes &&
    buffer[start] === 0 &&
    buffer.readUInt32BE(start + 1) === messageLength
  );
}
