import { type Call, type Fault } from './faults.js';

export interface Injection {
  readonly fault: Fault;
  /** The index of the write at which the fault begins. */
  readonly position: number;
}

/** What happened between `Injector.start` and `Injector.stop`. */
export interface Recording {
  readonly writes: Call[];
  /** The calls that the fault made fail. */
  readonly failed: Call[];
}

/** Counts the writes of the work under test, and makes calls fail. */
export class Injector {
  private run: (Recording & { readonly injection: Injection | undefined }) | undefined;

  /** @param isUnderTest Whether the current call belongs to the work under test. */
  constructor(private readonly isUnderTest: () => boolean) {}

  start(injection?: Injection): void {
    this.run = { writes: [], failed: [], injection };
  }

  stop(): Recording {
    const { writes, failed } = this.run!;
    this.run = undefined;
    return { writes, failed };
  }

  /** @param errorOf The error with which this kind of connection reports the fault. */
  async pass<T>(call: Call, send: () => Promise<T>, errorOf: (result: Fault['result']) => Error): Promise<T> {
    const fault = this.faultFor(call);
    if (fault === undefined) return send();
    if (fault.result === 'lost response') await send().catch(() => undefined);
    throw errorOf(fault.result);
  }

  private faultFor(call: Call): Fault | undefined {
    if (this.run === undefined || !this.isUnderTest()) return undefined;
    const { writes, failed, injection } = this.run;
    const position = call.kind === 'read' ? undefined : writes.push(call) - 1;
    if (injection === undefined) return undefined;
    if (failed.length === 0 ? position !== injection.position : !injection.fault.continues(call))
      return undefined;
    failed.push(call);
    return injection.fault;
  }
}
