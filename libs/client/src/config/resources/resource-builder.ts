import { abortable, settledWithin } from '../../base/cancellation.js';
import { type Clock } from '../../base/runtime.js';
import { DescribedError } from '../model/redaction.js';
import { Generation } from './generation.js';
import { type BuildContext, type ResourceOptions } from './resource.js';
import { writableCopy } from '../values/writable-copy.js';

export interface BuilderContext {
  readonly clock: Clock;
  readonly drainMs: number;
  readonly warn: (problem: string, error?: unknown) => void;
  /** Called when an object has been closed, has failed to close, or has been abandoned. */
  readonly onDisposed: () => void;
}

export interface Build<C, T> {
  readonly config: Readonly<C>;
  readonly context: BuildContext;
  /** How long it can delay later builds, from its beginning. */
  readonly limitMs: number;
  readonly onBegin: () => void;
  /** Gets a verified object unless the signal has aborted, and must retire it in the end. */
  readonly adopt: (built: Generation<C, T>) => void;
}

/** The values of an object that may have connections. */
export interface OpenObject<C> {
  readonly config: Readonly<C>;
  /**
   * `unclosed`: its `dispose` has failed. `interrupted`: it was disposed of while in use. `abandoned`: its `create` or
   * `verify` still runs after the time limit.
   */
  state: 'open' | 'unclosed' | 'interrupted' | 'abandoned';
}

/** Each failure is remembered, because its connections may stay open. The oldest give way to newer ones. */
const unclosedMax = 10;

/** `verify` has returned false. */
export class VerificationError extends DescribedError {
  override readonly name: string = 'VerificationError';
}

/**
 * Creates, verifies and disposes of the objects of one resource.
 *
 * Invariants: builds begin in the order of their calls, each when the previous one has ended or is past its time limit.
 * An object is in `open` from before its `create` until its `verify` has ended and its `dispose` has succeeded, and an
 * interrupted one until the next change.
 */
export class ResourceBuilder<C extends object, T> {
  private readonly objects = new Map<object, OpenObject<C>>();
  /** The builds whose `create` or `verify` has not ended. */
  private readonly unfinished = new Set<OpenObject<C>>();
  private readonly disposals = new Set<Promise<void>>();
  private queue: Promise<unknown> = Promise.resolve();

  constructor(
    private readonly options: ResourceOptions<C, T>,
    private readonly context: BuilderContext,
  ) {}

  get open(): readonly OpenObject<C>[] {
    return [...this.objects.values(), ...this.unfinished];
  }

  /** Rejects as soon as the build fails or its signal aborts. The next build waits for the cleanup, up to the limit. */
  build(build: Build<C, T>): Promise<void> {
    const result = new Promise<void>((resolve, reject) => {
      const adopt = (built: Generation<C, T>): void => resolve(build.adopt(built));
      this.queue = this.queue.then(() => this.takeTurn({ ...build, adopt }, reject));
    });
    return abortable(result, build.context.signal);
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

  /** Resolves when no disposal is left, and no build that is within its time limit. */
  async settled(): Promise<void> {
    await this.queue;
    await Promise.all(this.disposals);
  }

  /** Never rejects. */
  private async takeTurn(build: Build<C, T>, fail: (error: unknown) => void): Promise<void> {
    if (build.context.signal.aborted) return;
    const attempt: OpenObject<C> = { config: build.config, state: 'open' };
    this.unfinished.add(attempt);
    build.onBegin();
    await settledWithin(this.context.clock, build.limitMs, this.run(build, attempt, fail));
    if (!this.unfinished.has(attempt)) return;
    attempt.state = 'abandoned';
    this.context.onDisposed();
  }

  /** Never rejects. It also disposes of an object that arrives after its build was abandoned. */
  private async run(
    { config, context, adopt }: Build<C, T>,
    attempt: OpenObject<C>,
    fail: (error: unknown) => void,
  ): Promise<void> {
    const { signal } = context;
    let built: Generation<C, T> | undefined;
    let verifying: Promise<void> | undefined;
    try {
      built = await this.create(config, context);
      signal.throwIfAborted();
      await abortable((verifying = this.verify(built.value, context)), signal);
      signal.throwIfAborted();
      this.unfinished.delete(attempt);
      adopt(built);
    } catch (error) {
      fail(error);
      // Closing the object usually ends a verification that hangs.
      const disposal = built && this.retire(built);
      await verifying?.catch(() => undefined);
      this.unfinished.delete(attempt);
      this.context.onDisposed();
      await disposal;
    }
  }

  private async create(config: Readonly<C>, context: BuildContext): Promise<Generation<C, T>> {
    const { clock, warn, drainMs } = this.context;
    const created = await this.options.create(writableCopy(config), context);
    const generation = new Generation<C, T>(config, created, {
      clock,
      dispose: (value) => this.options.dispose(value),
      onOverdue: (holds) =>
        warn(
          `is closed while ${holds} of its operations still run; if they need more than ${drainMs} ms, increase drain`,
        ),
    });
    this.objects.set(generation, { config, state: 'open' });
    return generation;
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
