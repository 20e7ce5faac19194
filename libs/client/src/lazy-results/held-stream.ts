import { Socket } from 'node:net';
import { type Readable } from 'node:stream';
import { heldChainStorage } from '../base/async-context.js';
import { inMicrotask } from '../base/runtime.js';
import { type HeldCall, type HeldResult } from './hold.js';
import { Reading } from './reading.js';
import { StreamDemand } from './stream-demand.js';
import { StreamWork } from './stream-work.js';

/** The state of Node's streams and of the package readable-stream. No public member shows `ended`. */
interface WithState {
  readonly _readableState?: { readonly ended?: boolean };
}

interface Response {
  readonly headersSent?: boolean;
  destroy?(): void;
}

type ErrorHandler = (error: Error, response: Response) => void;

/** NestJS's class, which the SDK's core must not import. */
interface StreamableFile {
  readonly errorHandler: ErrorHandler;
  getStream(): unknown;
  setErrorHandler(handler: ErrorHandler): unknown;
}

/** The stream that does the result's work when it is read. A socket outlives any single piece of work. */
export function lazyStreamOf(result: object): Readable | undefined {
  const stream = isStreamableFile(result) ? result.getStream() : result;
  if (!isOpenReadable(stream) || stream instanceof Socket) return undefined;
  // A file from a buffer has all its content already.
  return stream !== result && (stream as WithState)._readableState?.ended === true ? undefined : stream;
}

function isStreamableFile(result: object): result is StreamableFile {
  return hasMethods(result, 'getStream', 'getHeaders', 'setErrorHandler');
}

/** A stream of the package readable-stream is no instance of Node's class. */
function isOpenReadable(value: unknown): value is Readable {
  if (!hasMethods(value, 'pipe', 'read', 'destroy', 'emit')) return false;
  return (value as Readable).readable && !(value as Readable).destroyed;
}

function hasMethods(value: unknown, ...names: readonly string[]): boolean {
  return names.every((name) => typeof Reflect.get(Object(value) as object, name) === 'function');
}

/** Changes the stream in place, because its caller may need its class, its properties or its writable side. */
export function holdStream(result: object, stream: Readable, call: HeldCall): HeldResult {
  const demand = new StreamDemand(stream);
  let isClosed = false;
  const work = new StreamWork(stream, () => isClosed && reading.end());
  const onClosed = (): void => {
    isClosed = true;
    reading.abandon();
    // A step of a closed stream may never end, so the limit for an unread stream begins here.
    reading.noteRead();
    if (work.isIdle) reading.end();
  };
  const reading: Reading = new Reading(call, {
    isAwaited: () => !isClosed && demand.isAwaited,
    close: (error) => {
      if (isStreamableFile(result)) abortResponseAt(error, result);
      destroy(stream, error);
    },
  });
  observeEvents(stream, reading, demand, onClosed);
  observeDestruction(stream, onClosed);
  observeReads(stream, reading, demand);
  if (hasMethods(stream, '_read')) {
    const read = stream._read.bind(stream);
    stream._read = (size) => call.hold.held.runWithin(() => read(size));
  }
  return { value: result, ended: reading.ended };
}

/** After a failure, the buffer is withheld, and the reader gets the stream's error. */
function observeReads(stream: Readable, reading: Reading, demand: StreamDemand): void {
  const read = stream.read.bind(stream);
  stream.read = (size): unknown => {
    // The stream fills its buffer with `read(0)`.
    if (size === 0) return read(size);
    const chunk: unknown = reading.check() === undefined ? read(size) : null;
    demand.noteRead(chunk);
    reading.noteRead();
    return chunk;
  };
}

/** A listener would start the flow or hide an unhandled error, so this wraps `emit`. */
function observeEvents(stream: Readable, reading: Reading, demand: StreamDemand, onClosed: () => void): void {
  const emit = stream.emit.bind(stream) as (event: string | symbol, ...args: unknown[]) => boolean;
  const chains = heldChainStorage();
  stream.emit = (event: string | symbol, ...args: unknown[]): boolean => {
    if (event === 'readable') return demand.notify(() => emit(event, ...args));
    if ((event === 'data' || event === 'end') && reading.check() !== undefined) return false;
    if (event === 'data' || event === 'pause') reading.noteRead();
    if (event === 'end') reading.end();
    if (event === 'close' || (event === 'error' && stream.destroyed)) onClosed();
    // A failed stream that stayed open would keep the lock, or continue without it.
    else if (event === 'error') inMicrotask(() => stream.destroy());
    // The source does not await the listeners of its end, so they can request the lock again.
    return event === 'end' || event === 'close' || event === 'error'
      ? chains.run(undefined, emit, event, ...args)
      : emit(event, ...args);
  };
}

/** With `emitClose: false`, no event shows that the stream has closed. */
function observeDestruction(stream: Readable, onClosed: () => void): void {
  if (!hasMethods(stream, '_destroy')) return;
  const close = stream._destroy.bind(stream);
  stream._destroy = (cause, callback) =>
    close(cause, (error) => {
      onClosed();
      callback(error);
    });
}

/** The stream may have no reader yet. Its error must then not end the process, and must still reach a later reader. */
function destroy(stream: Readable, error: Error): void {
  const reportToLateListener = (event: string, listener: (error: Error) => void): void => {
    if (event === 'error')
      inMicrotask(() => stream.listeners('error').includes(listener) && listener.call(stream, error));
  };
  stream.on('error', () => undefined).once('error', () => stream.on('newListener', reportToLateListener));
  stream.destroy(error);
}

/** After an error, earlier versions of NestJS end the response normally, so that a part of the file looks complete. */
function abortResponseAt(failure: Error, file: StreamableFile): void {
  const handle = file.errorHandler;
  file.setErrorHandler((error, response) => {
    if (error === failure && response.headersSent === true) response.destroy?.();
    handle(error, response);
  });
}
