import { Worker } from 'node:worker_threads';
import { type Passwords } from '../engine/platform/passwords.js';
import { workerUrl } from '../engine/platform/worker-url.js';
import { type PasswordAnswer, type PasswordRequest } from './password-message.js';

interface Waiting {
  readonly resolve: (result: string | boolean) => void;
  readonly reject: (error: Error) => void;
}

/** A request without its number. */
type Unnumbered =
  | Omit<Extract<PasswordRequest, { kind: 'hash' }>, 'id'>
  | Omit<Extract<PasswordRequest, { kind: 'match' }>, 'id'>;

/** Hashes passwords with bcrypt in a thread of its own, which starts with the first password at the latest. */
export class PasswordThread implements Passwords {
  private readonly waiting = new Map<number, Waiting>();
  private worker: Worker | undefined;
  private last = 0;

  /** @param cost Each step doubles the time of a hash. */
  constructor(private readonly cost: number) {}

  /** Starts the thread, so that the first login does not wait for it. */
  prepare(): void {
    this.worker ??= this.start();
  }

  async hash(password: string, cost: number = this.cost): Promise<string> {
    return String(await this.ask({ kind: 'hash', password, cost }));
  }

  async matches(password: string, hash: string): Promise<boolean> {
    return (await this.ask({ kind: 'match', password, hash })) === true;
  }

  async close(): Promise<void> {
    const { worker } = this;
    this.worker = undefined;
    await worker?.terminate();
  }

  private ask(request: Unnumbered): Promise<string | boolean> {
    this.worker ??= this.start();
    const { worker } = this;
    const id = ++this.last;
    return new Promise((resolve, reject) => {
      this.waiting.set(id, { resolve, reject });
      worker.postMessage({ id, ...request } satisfies PasswordRequest);
    });
  }

  private start(): Worker {
    const worker = new Worker(workerUrl(import.meta.url, './password-worker.js'), {
      name: 'passwords',
      execArgv: [],
      resourceLimits: { maxYoungGenerationSizeMb: 4, maxOldGenerationSizeMb: 64 },
    });
    worker.unref();
    worker.on('message', ({ id, result }: PasswordAnswer) => {
      this.waiting.get(id)?.resolve(result);
      this.waiting.delete(id);
    });
    const ended = (error: Error): void => {
      if (this.worker === worker) this.worker = undefined;
      const all = [...this.waiting.values()];
      this.waiting.clear();
      for (const { reject } of all) reject(error);
    };
    worker.on('error', ended);
    worker.on('exit', () => ended(new Error('the thread that hashes passwords has ended')));
    return worker;
  }
}
