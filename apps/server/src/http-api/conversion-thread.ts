import { Worker } from 'node:worker_threads';
import { workerUrl } from '../engine/platform/worker-url.js';
import { type ConversionAnswer, type ConversionRequest } from './conversion-message.js';
import { InvalidJson } from './json-splitter.js';
import { type MethodCodec } from './message-codec.js';

/** The thread ends after this time without work, and so returns its memory. */
const idleMs = 30_000;

/**
 * Converts long JSON requests in a thread of its own, which starts with the first of them. `JSON.parse` cannot
 * work in slices, and takes 200 ms for the longest request.
 *
 * The calling thread converts a request itself when too much text waits, or when the other thread has ended.
 * So memory is bounded, and no valid request is refused.
 *
 * Invariant: `waiting` has the requests that `worker` has not answered, in order.
 */
export class ConversionThread {
  private readonly waiting: ((answer: ConversionAnswer | undefined) => void)[] = [];
  private waitingCharacters = 0;
  private worker: Worker | undefined;
  private idle: NodeJS.Timeout | undefined;

  constructor(private readonly waitingCharactersMax = 32 << 20) {}

  /** Gives the result of `codec.encodeRequest`. @throws InvalidJson */
  async encode(codec: MethodCodec, json: string): Promise<Uint8Array> {
    if (this.waitingCharacters >= this.waitingCharactersMax) return codec.encodeRequest(json);
    this.waitingCharacters += json.length;
    const answer = await this.ask({ path: codec.path, json });
    this.waitingCharacters -= json.length;
    if (answer === undefined) return codec.encodeRequest(json);
    if ('invalid' in answer) throw new InvalidJson(answer.invalid);
    return answer.message;
  }

  /** Ends the thread. The next request starts another one. */
  end(): void {
    clearTimeout(this.idle);
    void this.worker?.terminate();
    this.worker = undefined;
    for (const resolve of this.waiting.splice(0)) resolve(undefined);
  }

  private async ask(request: ConversionRequest): Promise<ConversionAnswer | undefined> {
    clearTimeout(this.idle);
    try {
      this.worker ??= this.start();
    } catch {
      // The system has no thread to spare.
      return undefined;
    }
    this.worker.postMessage(request);
    return new Promise((resolve) => this.waiting.push(resolve));
  }

  private start(): Worker {
    const url = workerUrl(import.meta.url, './conversion-worker.js');
    const worker = new Worker(url, { name: 'json', execArgv: [] });
    worker.on('message', (answer: ConversionAnswer) => {
      if (this.worker !== worker) return;
      this.waiting.shift()?.(answer);
      if (this.waiting.length === 0) this.idle = setTimeout(() => this.end(), idleMs).unref();
    });
    worker.on('error', () => {
      if (this.worker === worker) this.end();
    });
    worker.unref();
    return worker;
  }
}
