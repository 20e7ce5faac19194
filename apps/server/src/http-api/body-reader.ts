import { type Buffer } from 'node:buffer';
import { type Readable } from 'node:stream';
import { type ClientMemory } from '@conclave/grpc';
import { GrpcStatus } from '@conclave/protocol';
import { type ConversionThread } from './conversion-thread.js';
import { type HttpFailure } from './http-error.js';
import { InvalidJson, type JsonLimits, JsonSplitter, JsonTooLarge } from './json-splitter.js';
import { type MethodCodec } from './message-codec.js';

/** Limits of the JSON API. */
export interface GatewayLimits {
  /** The largest request message in bytes, encoded. Larger ones get the same error as over gRPC. */
  readonly messageBytesMax: number;
  readonly depthMax: number;
  /** The time limit for receiving the body of a request that is not a stream. */
  readonly bodyTimeoutMs: number;
  /** The memory for clients that read slowly. */
  readonly memory: ClientMemory;
}

/** The limits of a body, and the thread for its long objects. */
export interface BodyReading extends Pick<GatewayLimits, 'messageBytesMax' | 'depthMax'> {
  readonly conversions: Pick<ConversionThread, 'encode'>;
}

/** Converting a longer object may take more than 15 ms, so another thread does it. */
const longFromCharacters = 32_768;
/** A chunk is split in parts of this size. */
const partBytes = 8_192;
/** The event loop turns after this many parts of a body, objects, or characters of objects. */
const sliceParts = 32;
const sliceObjects = 256;
const sliceCharacters = 32_768;

/**
 * In JSON, bytes are base64 and text has escapes. So the text of a request may be this much longer than its
 * message.
 */
const jsonGrowth = 2;
const jsonSlackBytes = 65_536;

function splitterLimits(limits: BodyReading): JsonLimits {
  return { bytesMax: limits.messageBytesMax * jsonGrowth + jsonSlackBytes, depthMax: limits.depthMax };
}

/** Converts a problem with a body into an answer. Any other error is a defect, and is thrown again. */
export function bodyFailure(error: unknown): HttpFailure {
  if (error instanceof JsonTooLarge)
    return { code: GrpcStatus.ResourceExhausted, message: error.message, httpStatus: 413 };
  if (error instanceof MessageTooLarge) return { code: GrpcStatus.ResourceExhausted, message: error.message };
  if (error instanceof InvalidJson) return { code: GrpcStatus.InvalidArgument, message: error.message };
  throw error;
}

class MessageTooLarge extends Error {}

/** Receives the results of a body reader. After `failed` there are no further calls. */
export interface BodyHandler {
  message(request: Uint8Array): void;
  ended(): void;
  failed(failure: HttpFailure): void;
}

/**
 * Reads the JSON objects of a request body as they arrive, and passes them on as encoded messages.
 *
 * Invariant: while `isWaiting`, the request is paused. `unsplit` and `texts` hold the rest of its last chunk.
 */
export class BodyReader {
  private readonly splitter: JsonSplitter;
  private unsplit: Uint8Array = new Uint8Array(0);
  private texts: string[] = [];
  /** The share of a slice that was used since the last wait. */
  private used = 0;
  private isWaiting = false;
  private hasEnded = false;
  private isOver = false;

  constructor(
    private readonly request: Readable,
    private readonly codec: MethodCodec,
    private readonly reading: BodyReading,
    private readonly handler: BodyHandler,
  ) {
    this.splitter = new JsonSplitter(splitterLimits(reading));
    request.on('data', (chunk: Buffer) => {
      this.unsplit = chunk;
      this.advance();
    });
    request.on('end', () => {
      this.hasEnded = true;
      this.advance();
    });
  }

  /** Passes on nothing more. The rest of the body is read and dropped. */
  stop(): void {
    this.isOver = true;
  }

  private advance(): void {
    try {
      while (!this.isOver && !this.isWaiting) {
        if (this.used >= 1) this.waitFor(new Promise((turn) => setImmediate(turn)));
        else if (this.texts.length > 0) this.convert(this.texts.shift()!);
        else if (this.unsplit.length > 0) this.splitPart();
        else if (this.hasEnded) this.end();
        else return;
      }
    } catch (error) {
      this.fail(error);
    }
  }

  private splitPart(): void {
    this.texts = this.splitter.push(this.unsplit.subarray(0, partBytes));
    this.unsplit = this.unsplit.subarray(partBytes);
    this.used += 1 / sliceParts;
  }

  private convert(text: string): void {
    this.used += Math.max(1 / sliceObjects, text.length / sliceCharacters);
    if (text.length < longFromCharacters) return this.pass(this.codec.encodeRequest(text));
    const passed = this.reading.conversions.encode(this.codec, text).then((message) => this.pass(message));
    this.waitFor(passed.catch((error: unknown) => this.fail(error)));
  }

  private pass(message: Uint8Array): void {
    const { messageBytesMax } = this.reading;
    if (message.length > messageBytesMax) {
      throw new MessageTooLarge(
        `grpc: received message larger than max (${message.length} vs. ${messageBytesMax})`,
      );
    }
    if (!this.isOver) this.handler.message(message);
  }

  private waitFor(event: Promise<unknown>): void {
    this.isWaiting = true;
    this.request.pause();
    void event.then(() => {
      this.isWaiting = false;
      this.used = 0;
      this.advance();
      if (!this.isWaiting) this.request.resume();
    });
  }

  private end(): void {
    this.splitter.end();
    this.isOver = true;
    this.handler.ended();
  }

  private fail(error: unknown): void {
    const failure = bodyFailure(error);
    if (this.isOver) return;
    this.isOver = true;
    this.handler.failed(failure);
  }
}
