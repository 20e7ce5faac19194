import { type HeldCall, type HeldResult } from './hold.js';
import { Reading } from './reading.js';

type Step = IteratorResult<unknown>;
type Method = 'next' | 'return' | 'throw';
type Source<S> = Record<Method, (value?: unknown) => S>;

const methods: readonly Method[] = ['next', 'return', 'throw'];

/** Changes the generator in place, so that it keeps its helpers and stays a generator. */
export function holdGenerator(generator: Generator | AsyncGenerator, call: HeldCall): HeldResult {
  const original = Object.fromEntries(methods.map((name) => [name, generator[name].bind(generator)]));
  const steps =
    Symbol.asyncIterator in generator
      ? new AsyncSteps(original as Source<Promise<Step>>, call)
      : new SyncSteps(original as Source<Step>, call);
  for (const name of methods)
    Object.defineProperty(generator, name, {
      value: (value?: unknown) => steps.take(name, value),
      configurable: true,
      writable: true,
    });
  return { value: generator, ended: steps.reading.ended };
}

export function isOpenWebStream(result: object): result is ReadableStream<unknown> {
  // Reading the global `ReadableStream` would load its implementation.
  const isWebStream = Reflect.get(result, Symbol.toStringTag) === 'ReadableStream';
  return isWebStream && !(result as ReadableStream).locked;
}

/** A web stream shows nothing of its reads, so the caller gets another one, which reads only on demand. */
export function holdWebStream(stream: ReadableStream<unknown>, call: HeldCall): HeldResult {
  const reader = stream.getReader();
  const cancel = async (reason: unknown): Promise<Step> => ({
    done: true,
    value: await reader.cancel(reason),
  });
  const steps = new AsyncSteps({ next: () => reader.read(), return: cancel, throw: cancel }, call);
  const value = new ReadableStream(
    {
      pull: async (controller) => {
        const step = await steps.take('next');
        if (step.done === true) controller.close();
        else controller.enqueue(step.value);
      },
      cancel: async (reason) => void (await steps.take('return', reason)),
    },
    { highWaterMark: 0 },
  );
  return { value, ended: steps.reading.ended };
}

class AsyncSteps {
  readonly reading: Reading;
  /** Fails each reader that waits for a step. */
  private readonly waiting = new Set<(error: Error) => void>();

  constructor(
    private readonly source: Source<Promise<Step>>,
    private readonly call: HeldCall,
  ) {
    this.reading = new Reading(call, {
      isAwaited: () => this.waiting.size > 0,
      close: (error) => {
        for (const reject of this.waiting) reject(error);
        // The readers get the cause of the close, and not an error of the cleanup.
        const end = (): void => this.reading.end();
        call.hold.held.runWithin(() => source.return()).then(end, end);
      },
    });
  }

  take(method: Method, value?: unknown): Promise<Step> {
    const failure = this.reading.check();
    if (failure !== undefined)
      return method === 'return' ? Promise.resolve({ done: true, value }) : Promise.reject(failure);
    const { promise, resolve, reject } = Promise.withResolvers<Step>();
    this.waiting.add(reject);
    void this.step(method, value)
      .then(resolve, reject)
      .then(() => this.waiting.delete(reject));
    return promise;
  }

  /** The last step settles after the release, as the function's promise would. */
  private async step(method: Method, value: unknown): Promise<Step> {
    const { reading, call } = this;
    let step: Step | undefined;
    try {
      step = await call.hold.held.runWithin(() => this.source[method](value));
      return step;
    } finally {
      reading.noteRead();
      // After a loss, this fails the waiting reader first.
      const isLast = reading.check() === undefined && step?.done !== false;
      if (isLast) reading.end();
      if (isLast) await call.released;
    }
  }
}

class SyncSteps {
  readonly reading: Reading;

  constructor(
    private readonly source: Source<Step>,
    private readonly call: HeldCall,
  ) {
    this.reading = new Reading(call, { isAwaited: () => false, close: () => this.close() });
  }

  take(method: Method, value?: unknown): Step {
    const { reading } = this;
    if (method === 'return' && reading.check() !== undefined) return { done: true, value };
    this.throwIfFailed();
    let step: Step | undefined;
    try {
      step = this.call.hold.held.runWithin(() => this.source[method](value));
      this.throwIfFailed();
      return step;
    } finally {
      reading.noteRead();
      if (step?.done !== false) reading.end();
    }
  }

  private throwIfFailed(): void {
    const failure = this.reading.check();
    if (failure !== undefined) throw failure;
  }

  private close(): void {
    try {
      this.call.hold.held.runWithin(() => this.source.return());
    } catch {
      // The readers get the cause of the close, and not an error of the cleanup.
    }
    this.reading.end();
  }
}
