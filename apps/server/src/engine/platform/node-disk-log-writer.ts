import { getSystemErrorName } from 'node:util';
import { Worker } from 'node:worker_threads';
import { assert } from './assert.js';
import { DiskError, type DiskFile, type LogBuffer, type LogWriter, type LogWriterListener } from './disk.js';
import {
  DiskCommand,
  createChannel,
  Double,
  Word,
  type BufferMessage,
  type Channel,
} from './node-disk-channel.js';
import { NodeFile } from './node-disk-file.js';
import { workerUrl } from './worker-url.js';

/** The type of `Atomics.waitAsync`, which the declared library lacks. */
type WaitAsync = (
  words: Int32Array,
  index: number,
  value: number,
) => { readonly async: boolean; readonly value: Promise<string> | string };
const waitAsync = (Atomics as unknown as { waitAsync: WaitAsync }).waitAsync;

/**
 * The caller blocks for the reply only if a write has at most this many bytes. Larger writes carry the puts of many
 * clients, and their next requests are read meanwhile.
 */
const blockingBytesMax = 1_024;
/** The longest time for which the caller blocks. A blocked thread wakes up faster than an event loop. */
const blockingMsMax = 0.5;
/** A turn that takes longer has served others, and these must not wait. */
const emptyTurnMs = 0.1;

interface SharedBuffer extends LogBuffer {
  readonly id: number;
}

/**
 * The caller's side of the log thread. A write costs two Atomics, and one promise or a few turns of the event
 * loop.
 */
export class NodeLogWriter implements LogWriter {
  private readonly worker: Worker;
  private lastBuffer = 0;
  private requests = 0;
  private inFlight: NodeFile | undefined;
  private closed = false;
  private failed = false;
  /** How long the thread took for the last write. */
  private lastTookMs = Number.POSITIVE_INFINITY;
  private begunAt = 0;
  /** True while the listener learns of a write. A write that begins then has waited for it, so clients are many. */
  private isReporting = false;
  private readonly replied = (): void => this.woken();
  private readonly blocked = (): void => this.block();
  /** Resolves when the thread has ended. */
  readonly ended: Promise<void>;

  constructor(
    private readonly listener: LogWriterListener,
    private readonly channel: Channel = createChannel(),
  ) {
    const url = workerUrl(import.meta.url, './node-disk-log-thread.js');
    this.worker = new Worker(url, { name: 'log', execArgv: [], workerData: this.channel.memory });
    this.ended = new Promise((resolve) => this.worker.once('exit', () => resolve()));
    this.worker.on('error', (error) => this.lost(error));
    this.worker.on('exit', () => this.lost(undefined));
  }

  get isClosed(): boolean {
    return this.closed;
  }

  allocate(bytes: number): LogBuffer {
    const memory = new SharedArrayBuffer(bytes);
    const buffer: SharedBuffer = { id: ++this.lastBuffer, bytes: new Uint8Array(memory) };
    this.post({ buffer: buffer.id, memory });
    return buffer;
  }

  release(buffer: LogBuffer): void {
    this.post({ buffer: (buffer as SharedBuffer).id, memory: undefined });
  }

  write(file: DiskFile, offset: number, buffer: LogBuffer, length: number, sync: boolean): void {
    assert(file instanceof NodeFile, 'the file was opened by this disk');
    assert(file.isOpen, 'the file is open');
    assert(this.inFlight === undefined, 'one write is in flight at a time');
    assert(!this.closed, 'the log writer is open');
    assert(length <= buffer.bytes.length, 'the write lies within its buffer');
    if (this.failed) return;
    this.inFlight = file;
    const { words, doubles } = this.channel;
    words[Word.fd] = file.fd;
    words[Word.buffer] = (buffer as SharedBuffer).id;
    words[Word.length] = length;
    doubles[Double.offset] = offset;
    const command = sync ? DiskCommand.writeAndSync : DiskCommand.write;
    if (length <= blockingBytesMax && this.lastTookMs <= blockingMsMax && !this.isReporting) {
      this.request(command);
      this.begunAt = performance.now();
      // The requests that have arrived already are read before.
      setImmediate(this.blocked);
      return;
    }
    // The wait must begin before the thread is woken. Otherwise the thread would compete with this call for
    // the lock that guards all waits, and would sleep once more.
    this.awaitReply();
    this.request(command);
  }

  close(): void {
    if (this.closed) return;
    assert(this.inFlight === undefined || this.failed, 'nothing is in flight');
    this.closed = true;
    this.request(DiskCommand.close);
  }

  /**
   * Waits for the reply to a small write without leaving the turn, if there is nothing else to do. When the reply is
   * late, the event loop goes on, so a disk that is stuck holds up nothing.
   */
  private block(): void {
    const { words } = this.channel;
    const answered = (this.requests - 1) | 0;
    if (this.inFlight === undefined) return;
    if (performance.now() - this.begunAt < emptyTurnMs)
      Atomics.wait(words, Word.reply, answered, blockingMsMax);
    if (Atomics.load(words, Word.reply) === this.requests) this.finish();
    else this.awaitReply(answered);
  }

  /** Calls `woken` when the reply is no longer the one to request `answered`. */
  private awaitReply(answered = this.requests): void {
    const waiting = waitAsync(this.channel.words, Word.reply, answered);
    const settled = waiting.async ? (waiting.value as Promise<string>) : Promise.resolve();
    void settled.then(this.replied);
  }

  /**
   * Handles a wake-up, which need not mean that the reply is there. The thread increments `reply` and then
   * wakes the waiting side. If `block` notices the reply in between, the wake-up reaches the wait for the
   * next reply.
   */
  private woken(): void {
    if (this.inFlight === undefined) return;
    if (Atomics.load(this.channel.words, Word.reply) === this.requests) this.finish();
    else this.awaitReply((this.requests - 1) | 0);
  }

  private request(command: number): void {
    const { words } = this.channel;
    words[Word.command] = command;
    this.requests = (this.requests + 1) | 0;
    Atomics.store(words, Word.request, this.requests);
    Atomics.notify(words, Word.request);
  }

  private post(message: BufferMessage): void {
    this.worker.postMessage(message);
  }

  private finish(): void {
    const file = this.inFlight;
    if (file === undefined) return;
    const { words, doubles } = this.channel;
    assert(Atomics.load(words, Word.reply) === this.requests, 'the reply belongs to the last request');
    const step = words[Word.failed]!;
    if (step !== 0) {
      const code = getSystemErrorName(words[Word.errno]!);
      return this.fail(
        new DiskError(step === 1 ? 'write' : 'sync', file.path, code, doubles[Double.failedAt]!),
      );
    }
    this.inFlight = undefined;
    const writeMs = doubles[Double.writeMs]!;
    const syncMs = doubles[Double.syncMs]!;
    this.lastTookMs = writeMs + syncMs;
    this.isReporting = true;
    this.listener.onWritten(writeMs, syncMs);
    this.isReporting = false;
  }

  private lost(cause: unknown): void {
    if (this.closed) return;
    this.fail(new DiskError('write', this.inFlight?.path ?? 'the log', 'ETHREAD', undefined, { cause }));
  }

  private fail(error: DiskError): void {
    if (this.failed) return;
    this.failed = true;
    this.inFlight = undefined;
    this.listener.onWriteFailed(error);
  }
}
