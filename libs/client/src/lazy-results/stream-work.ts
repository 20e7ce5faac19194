import { type Readable } from 'node:stream';

type Method = (...args: unknown[]) => unknown;

/** The running steps of a Node.js stream. The stream itself closes without waiting for them. */
export class StreamWork {
  private running = 0;

  /** @param onIdle called whenever the last running step has ended. */
  constructor(
    stream: Readable,
    private readonly onIdle: () => void,
  ) {
    // A `_read` that returns no promise may be idle, and then never pushes again.
    this.observe(stream, '_read', (read, args) => this.awaiting(read(...args)));
    // A destroyed zlib stream may never call back, and runs no code of the application.
    if ('_handle' in stream) return;
    for (const name of ['_transform', '_flush'])
      this.observe(stream, name, (step, args) => this.untilCallback(step, args));
  }

  get isIdle(): boolean {
    return this.running === 0;
  }

  private observe(stream: Readable, name: string, around: (step: Method, args: unknown[]) => unknown): void {
    const step = Reflect.get(stream, name) as Method | undefined;
    if (typeof step === 'function')
      Reflect.set(stream, name, (...args: unknown[]) => around(step.bind(stream), args));
  }

  private awaiting(result: unknown): unknown {
    return result instanceof Promise ? result.finally(this.begin()) : result;
  }

  private untilCallback(step: Method, args: unknown[]): unknown {
    const end = this.begin();
    const callback = args.at(-1) as Method;
    const endAndCallBack: Method = (...results) => {
      end();
      return callback(...results);
    };
    try {
      return step(...args.with(-1, endAndCallBack));
    } catch (error) {
      end();
      throw error;
    }
  }

  /** Returns the function that ends the step. */
  private begin(): () => void {
    let hasEnded = false;
    this.running += 1;
    return () => {
      if (hasEnded) return;
      hasEnded = true;
      this.running -= 1;
      if (this.isIdle) this.onIdle();
    };
  }
}
