import { type ConclaveClient, type LockOptions, op } from '@conclave/client';
import { type Hold } from './holds.js';
import { type World } from './world.js';

/** The errors of a call that waits for a lock or an election. */
export const waitErrors = ['closed', 'cancelled', 'lock-timeout', 'lease-expired'] as const;
/** A call that does not wait can also fail in an outage. */
export const outageErrors = ['unavailable', 'timeout', 'maybe-applied'] as const;

/** What `close()` does to a hold: only a bare handle is released at once. */
export type HoldKind = 'function' | 'handle' | 'handle with function' | 'leadership';

/** One client and the code that uses it. After `close()`, the scenario starts another. */
export class Application {
  readonly client: ConclaveClient;
  /** Resolves when the first `close()` has. Undefined until that is called. */
  closed: Promise<void> | undefined;
  private closeMs = 0;
  private readonly holds = new Map<Hold, HoldKind>();

  constructor(
    readonly world: World,
    readonly name: string,
  ) {
    this.client = world.conclave.client();
  }

  adopt(hold: Hold, kind: HoldKind): Hold {
    this.holds.set(hold, kind);
    // A handle can arrive already lost, but no function may begin then.
    if (this.closed !== undefined && kind !== 'function') hold.limitTo(this.world.now);
    return hold;
  }

  /** Draws the options that locks and elections share, and sometimes opens a session for them. */
  async leaseOptions(): Promise<Pick<LockOptions, 'session'> & { readonly ttl: number }> {
    const { draw, isHealthy } = this.world;
    const ttl = draw.pick([6_000, 15_000, 15_000]);
    if (!isHealthy || this.closed !== undefined || !draw.chance(0.1)) return { ttl };
    return { ttl, session: await this.client.locks.session({ ttl }) };
  }

  /** A signal that aborts at a random time, or none. */
  signal(title: string): AbortSignal | undefined {
    const { world } = this;
    if (!world.draw.chance(0.3)) return undefined;
    const controller = new AbortController();
    void world.sleep(world.draw.pick([0, 500, 4_000, 12_000])).then(() => {
      world.note(`${title} is aborted`);
      controller.abort();
    });
    return controller.signal;
  }

  /** One step under a hold: it gets a promise of some time and uses it, writes, or only takes time. */
  async step(hold: Hold): Promise<void> {
    const { world } = this;
    const { held } = hold;
    const promise = (ms: number): Promise<void> => {
      world.note(`${hold.title} is promised ${Math.round(ms)} ms`);
      hold.promisedUntil = Math.max(hold.promisedUntil, world.now + ms);
      return world.sleep(Math.max(100, ms));
    };
    switch (world.draw.pick(['assert', 'assert', 'remaining', 'write', 'sleep'] as const)) {
      case 'assert': {
        const ms = world.draw.pick([500, 1_000, 3_000, 5_000]);
        held.assertHeld(ms);
        return promise(ms);
      }
      case 'remaining':
        return promise(held.remainingMs());
      case 'write':
        // The outcome of a write does not matter here, and its errors have their own tests.
        await held.guardTxn((txn) => txn.do(op.put('written', hold.title))).catch(() => undefined);
        return world.sleep(100);
      case 'sleep':
        return world.sleep(world.draw.pick([100, 2_000, 7_000, 20_000]));
    }
  }

  /** Takes longer than every default time, like queries that no signal can cancel. */
  async ignoreSignals(hold: Hold): Promise<void> {
    const { world } = this;
    world.note(`${hold.title} ignores its signals`);
    for (let left = world.draw.pick([3, 6, 15]); left > 0 && !world.isCalm; left -= 1)
      await world.sleep(2_000);
  }

  /** Lets an error handler close the client soon. Like one for `unhandledRejection`, it has the caller's async context. */
  closeInHandler(): void {
    void this.world.sleep(this.world.draw.pick([0, 50, 1_000])).then(() => this.close('a handler'));
  }

  /** Awaits `close()` in a function that the SDK knows, which must not wait for itself. */
  async closeInFunction(hold: Hold): Promise<void> {
    const { world } = this;
    const began = world.runningMs;
    const isAlone = [...this.holds.keys()].every((each) => each === hold || each.working === 0);
    const isPrompt = isAlone && world.isHealthy && world.latencyMs === 0;
    await this.close(hold.title);
    if (isPrompt && world.runningMs > began + 1)
      world.fail('own call', `close() has waited for ${hold.title}`);
  }

  /** Counts the function as work that relies on the hold. */
  async work(hold: Hold, fn: () => Promise<void>): Promise<void> {
    hold.working += 1;
    try {
      await fn();
    } finally {
      hold.working -= 1;
    }
  }

  /** Only the first call can have a `drain`. @param caller for the log. */
  close(caller?: string): Promise<void> {
    const { world } = this;
    const isFirst = this.closed === undefined;
    const drain = isFirst
      ? world.draw.pick([undefined, undefined, undefined, 1_000, 3_000, 25_000])
      : undefined;
    const title = world.begin(`${this.name} close`, { drain, caller });
    const workMs = drain === undefined ? Infinity : drain - Math.min(1_000, drain / 2);
    for (const [hold, kind] of this.holds) hold.limitTo(world.now + (kind === 'handle' ? 0 : workMs));
    if (isFirst) this.closeMs = drain ?? 6_000;
    const began = world.runningMs;
    const closed = world.track(title, this.client.close({ drain })).then(() => {
      if (world.runningMs - began > this.closeMs + 1)
        world.fail('prompt result', `${title} exceeds its drain`);
    });
    this.closed ??= closed;
    return closed;
  }
}
