import { EventEmitter } from 'node:events';
import { abortable } from '../base/cancellation.js';
import { ClosedError } from '../base/errors.js';
import { type HeldResource, type Resource } from '../config/resources/resource.js';
import { LoginPool } from './login-pool.js';
import { type Lender, type Loan } from './pool-driver.js';
import { openPools, type PoolSource } from './pool-resource.js';

/**
 * The pool that the application sees. Each loan comes from the newest real pool, and holds that until it is returned,
 * so a transaction stays on its connection.
 */
export class SwitchingPool<Connection> implements Lender<Connection> {
  /**
   * An instance of the driver's class. So the driver's own `query` and `promise` run on it, and get their connections
   * here. Its state, such as `totalCount`, is that of the newest pool.
   */
  readonly facade: EventEmitter;
  private readonly holds = new Set<HeldResource<unknown>>();
  private opening: Promise<Resource<LoginPool<Connection>>> | undefined;
  private resource: Resource<LoginPool<Connection>> | undefined;
  private newest: LoginPool<Connection> | undefined;

  constructor(private readonly source: PoolSource<Connection>) {
    const { driver } = source;
    const own = Object.assign(new EventEmitter(), driver.members(this));
    this.facade = new Proxy(Object.setPrototypeOf(own, driver.prototype) as EventEmitter, {
      get: (target, name, receiver): unknown =>
        name in target ? Reflect.get(target, name, receiver) : this.stateOf(name),
    });
  }

  /** Builds the first pool, unless that has begun. */
  async open(): Promise<Resource<LoginPool<Connection>>> {
    this.opening ??= openPools(this.source, {
      create: (login) => new LoginPool(this.source.driver, login, this.facade),
      onSwitch: (pool) => (this.newest = pool),
    });
    this.resource ??= await this.opening;
    this.newest = this.resource.current;
    return this.resource;
  }

  async borrow(): Promise<Loan<Connection>> {
    for (const resource = this.resource ?? (await this.open()); ;) {
      const held = resource.hold();
      this.holds.add(held);
      const borrowing = held.value.borrow();
      try {
        return this.holding(await abortable(borrowing, held.signal), held);
      } catch (error) {
        const isOverdue = held.signal.aborted;
        this.release(held);
        if (!isOverdue) throw error;
        // A pool that is closing never serves its queue, so the request moves to the newest one.
        borrowing.then(
          (late) => late.cut(new ClosedError()),
          () => undefined,
        );
      }
    }
  }

  async end(): Promise<void> {
    const resource = await this.opening?.catch(() => undefined);
    const closing = resource?.close();
    if (this.source.driver.endsLoans) for (const held of this.holds) this.release(held);
    await closing;
  }

  private holding(
    { connection, release, cut }: Loan<Connection>,
    held: HeldResource<unknown>,
  ): Loan<Connection> {
    let isReturned = false;
    const once = (end: (error?: unknown) => void) => (error?: unknown) => {
      if (isReturned) return;
      isReturned = true;
      try {
        end(error);
      } finally {
        this.release(held);
      }
    };
    const loan = { connection, release: once(release), cut: once(cut) };
    held.signal.addEventListener('abort', () => loan.cut(held.signal.reason));
    this.source.workload?.onLend(connection);
    return loan;
  }

  private release(held: HeldResource<unknown>): void {
    this.holds.delete(held);
    held.release();
  }

  private stateOf(name: string | symbol): unknown {
    return this.newest && Reflect.get(this.newest.pool.native, name);
  }
}
