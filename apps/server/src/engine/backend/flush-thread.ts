import { Worker } from 'node:worker_threads';
import { assert } from '../platform/assert.js';
import { workerUrl } from '../platform/worker-url.js';
import { type RedoChunk } from './redo-list.js';
import { type AppliedMark } from './backend.js';
import { BackendError } from './backend-error.js';
import { type FlushAnswer, type FlushRequest, type FlushThreadData } from './flush-message.js';
import { type FileFigures, type LmdbOptions } from './lmdb-tables.js';

export interface FlushListener {
  onFlushed(figures: FileFigures, milliseconds: number): void;
  /** The flush failed. The file is unchanged. */
  onFlushFailed(error: BackendError): void;
}

/**
 * The main thread's handle on the flush thread. Only one flush is in progress at a time.
 *
 * If the thread ends without being asked to, that counts as a failed flush, even when none was in progress.
 */
export class FlushThread {
  private isBusy = false;
  private isClosing = false;
  private readonly ended: Promise<void>;

  constructor(
    private readonly worker: Worker,
    private readonly listener: FlushListener,
  ) {
    this.ended = new Promise((resolve) => worker.once('exit', () => resolve()));
    worker.on('message', (answer: FlushAnswer) => this.receive(answer));
    worker.on('error', (error) => this.onThreadEnd(error));
    worker.on('exit', () => this.onThreadEnd(undefined));
    worker.unref();
  }

  flush(chunks: readonly RedoChunk[], mark: AppliedMark): void {
    assert(!this.isBusy, 'one flush is in progress at a time');
    assert(!this.isClosing, 'a closed flush thread gets no work');
    this.isBusy = true;
    // A flush in progress keeps the process alive, an idle thread does not.
    this.worker.ref();
    this.post({ kind: 'flush', chunks, mark });
  }

  /** Waits for the flush in progress and ends the thread. The result of that flush is not reported. */
  async close(): Promise<void> {
    if (!this.isClosing) {
      this.isClosing = true;
      this.worker.ref();
      this.post({ kind: 'close' });
    }
    await this.ended;
  }

  private post(request: FlushRequest): void {
    this.worker.postMessage(request);
  }

  private receive(answer: FlushAnswer): void {
    this.isBusy = false;
    if (this.isClosing) return;
    this.worker.unref();
    if (answer.kind === 'flushed') this.listener.onFlushed(answer.figures, answer.milliseconds);
    else if (answer.kind === 'failed')
      this.listener.onFlushFailed(new BackendError(answer.code, answer.message));
  }

  private onThreadEnd(cause: unknown): void {
    if (this.isClosing) return;
    this.isClosing = true;
    this.listener.onFlushFailed(new BackendError('io', 'The flush thread ended unexpectedly.', { cause }));
  }
}

/** A flush thread that has no file yet. It needs about 80 ms to start, so it can be made ahead of its use. */
export class UnopenedFlushThread {
  private readonly worker = new Worker(workerUrl(import.meta.url, './flush-worker.js'), {
    name: 'flush',
    execArgv: [],
    // The thread keeps only a number for each change of a generation.
    resourceLimits: { maxYoungGenerationSizeMb: 4, maxOldGenerationSizeMb: 1024 },
  });
  private readonly answer = firstAnswer(this.worker);
  private isUsed = false;

  constructor() {
    // `open` reports a thread that could not start.
    this.answer.catch(() => undefined);
  }

  /** @throws BackendError when the thread cannot open the file. */
  async open(options: LmdbOptions, listener: FlushListener): Promise<FlushThread> {
    assert(!this.isUsed, 'a flush thread opens one file');
    this.isUsed = true;
    this.worker.postMessage(options satisfies FlushThreadData);
    const first = await this.answer;
    if (first.kind === 'failed') throw new BackendError(first.code, first.message);
    return new FlushThread(this.worker, listener);
  }

  /** Ends the thread, unless it was given a file. */
  async discard(): Promise<void> {
    if (this.isUsed) return;
    this.isUsed = true;
    this.worker.postMessage(undefined satisfies FlushThreadData);
    await this.answer.catch(() => undefined);
  }
}

function firstAnswer(worker: Worker): Promise<FlushAnswer> {
  return new Promise((resolve, reject) => {
    const onExit = (): void =>
      reject(new BackendError('io', 'The flush thread ended while it was starting.'));
    worker.once('error', reject);
    worker.once('exit', onExit);
    worker.once('message', (answer: FlushAnswer) => {
      worker.off('error', reject);
      worker.off('exit', onExit);
      resolve(answer);
    });
  });
}
