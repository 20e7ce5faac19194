import { abortable, settledWithin } from '../../base/cancellation.js';
import { type Clock } from '../../base/runtime.js';
import { Generation } from './generation.js';
import { type BuildContext, type ResourceOptions } from './resource.js';
import { writableCopy } from '../values/writable-copy.js';

export interface BuilderContext {
  readonly clock: Clock;
  readonly drainMs: number;
  readonly timeoutMs: number;
  readonly warn: (problem: string, error?: unknown) => void;
  /** Called when an object has been closed, or has failed to close. */
  readonly onDisposed: () => void;
}

/** The values of an object that may have connections. */
export interface OpenObject<C> {
  readonly config: Readonly<C>;
  /** `unclosed`: its `dispose` has failed. `interrupted`: it was disposed of while in use. */
  state: 'open' | 'unclosed' | 'interrupted';
}

/** Each failure is remembered, because its connections may stay open. The oldest give way to newer ones. */
const unclosedMax = 10;

/** `verify` has returned false. */
export class VerificationError extends Error {
  override readonly name = 'VerificationError';
}

/**
 * Creates, verifies and disposes of the objects of one resource.
 *
 * Invariants: builds run one at a time, in the order of their calls. An object is in `open` from before its `create`
 * until its `dispose` has succeeded, and an interrupted one until the next change.
 */
export class ResourceBuilder<C extends object, T> {
  private readonly objects = new Map<object, OpenObject<C>>();
  private readonly disposals = new Set<Promise<void>>();
  private queue: Promise<unknown> = Promise.resolve();

  constructor(
    private readonly options: ResourceOptions<C, T>,
    private readonly context: BuilderContext,
  ) {}

  get open(): readonly OpenObject<C>[] {
    return [...this.objects.values()];
  }

  /**
   * Rejects as soon as the build fails or its signal aborts. The next build still waits for the cleanup.
   *
   * @param adopt gets a verified object unless the signal has aborted, and must retire it in the end.
   */
  build(config: Readonly<C>, context: BuildContext, adopt: (built: Generation<C, T>) => void): Promise<void> {
    const result = new Promise<void>((resolve, reject) => {
      const finish = (built: Generation<C, T>): void => resolve(adopt(built));
      this.queue = this.queue.then(() => this.run(config, context, finish, reject));
    });
    return abortable(result, context.signal);
  }

  retire(generation: Generation<C, T>): Promise<void> {
    const disposal = generation
      .retire(this.context.drainMs)
      .then(
        () => this.closed(generation),
        (error: unknown) => this.keepUnclosed(generation, error),
      )
      .finally(() => {
        this.disposals.delete(disposal);
        this.context.onDisposed();
      });
    this.disposals.add(disposal);
    return disposal;
  }

  forgetInterrupted(): void {
    for (const [key, { state }] of this.objects) if (state === 'interrupted') this.objects.delete(key);
  }

  /** Resolves when no build or disposal is left. */
  async settled(): Promise<void> {
    await this.queue;
    await Promise.all(this.disposals);
  }

  /** Never rejects. */
  private async run(
    config: Readonly<C>,
    context: BuildContext,
    finish: (built: Generation<C, T>) => void,
    fail: (error: unknown) => void,
  ): Promise<void> {
    const { signal } = context;
    let built: Generation<C, T> | undefined;
    let verifying: Promise<void> | undefined;
    try {
      signal.throwIfAborted();
      built = await this.create(config, context);
      signal.throwIfAborted();
      await abortable((verifying = this.verify(built.value, context)), signal);
      signal.throwIfAborted();
      finish(built);
    } catch (error) {
      fail(error);
      if (built === undefined) return this.context.onDisposed();
      // Closing the object usually ends a verification that hangs.
      const disposal = settledWithin(this.context.clock, this.context.timeoutMs, this.retire(built));
      await Promise.allSettled([verifying, disposal]);
    }
  }

  private async create(config: Readonly<C>, context: BuildContext): Promise<Generation<C, T>> {
    const { clock, warn, drainMs } = this.context;
    const object: OpenObject<C> = { config, state: 'open' };
    this.objects.set(object, object);
    try {
      const created = await this.options.create(writableCopy(config), context);
      const generation = new Generation<C, T>(config, created, {
        clock,
        dispose: (value) => this.options.dispose(value),
        onOverdue: (holds) =>
          warn(
            `is closed while ${holds} of its operations still run; if they need more than ${drainMs} ms, increase drain`,
          ),
      });
      this.objects.set(generation, object);
      return generation;
    } finally {
      this.objects.delete(object);
    }
  }

  private async verify(value: T, context: BuildContext): Promise<void> {
    if ((await this.options.verify?.(value, context)) === false)
      throw new VerificationError(`the verification of ${this.options.name} returned false`);
  }

  private closed(generation: Generation<C, T>): void {
    if (generation.isInterrupted) this.objects.get(generation)!.state = 'interrupted';
    else this.objects.delete(generation);
  }

  private keepUnclosed(generation: object, error: unknown): void {
    this.objects.get(generation)!.state = 'unclosed';
    const unclosed = [...this.objects].filter(([, { state }]) => state === 'unclosed');
    for (const [key] of unclosed.slice(0, -unclosedMax)) this.objects.delete(key);
    this.context.warn(
      'could not close an object, whose connections may stay open until you restart the process',
      error,
    );
  }
}
