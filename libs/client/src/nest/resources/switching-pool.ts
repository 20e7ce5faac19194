import { abortable } from '../../base/cancellation.js';
import { type HeldResource, type Resource } from '../../config/resources/resource.js';

/** The options of TypeORM that a config class can set. A property that is undefined keeps the factory's value. */
export interface DatabaseLogin {
  readonly url?: string | undefined;
  readonly host?: string | undefined;
  readonly port?: number | string | undefined;
  readonly username?: string | undefined;
  readonly password?: string | undefined;
  readonly database?: string | undefined;
}

export type Listener = (...args: unknown[]) => void;

/** A connection that a pool has lent. Only the first call of either function counts. */
export interface Loan<Connection> {
  readonly connection: Connection;
  readonly release: (error?: unknown) => void;
  readonly destroy: () => void;
}

/** One pool of a database driver. */
export interface DriverPool<Connection> {
  readonly native: { on(event: string, listener: Listener): unknown };
  /** Logs in and runs a query. It has a time limit of its own. */
  verify(): Promise<void>;
  borrow(): Promise<Loan<Connection>>;
  end(): Promise<void>;
}

/** Starts a resource whose objects are these pools. */
export type OpenPools = <Connection>(
  create: (login: DatabaseLogin) => DriverPool<Connection>,
) => Promise<Resource<DriverPool<Connection>>>;

/**
 * The pool that TypeORM sees. Each loan comes from the newest real pool, and holds that until it is returned, so a
 * transaction stays on its connection.
 */
export class SwitchingPool<Connection> {
  private readonly listeners: (readonly [event: string, listener: Listener])[] = [];
  private opening: Promise<Resource<DriverPool<Connection>>> | undefined;
  private resource: Resource<DriverPool<Connection>> | undefined;

  constructor(
    private readonly open: OpenPools,
    private readonly create: (login: DatabaseLogin) => DriverPool<Connection>,
  ) {}

  /** Returns an object with these members. Any other, such as `totalCount`, is that of the newest pool. */
  facade(members: object): object {
    const on = (event: string, listener: Listener): object => {
      this.listeners.push([event, listener]);
      this.resource?.current.native.on(event, listener);
      return facade;
    };
    const facade: object = new Proxy(
      { ...members, on },
      { get: (own, name): unknown => (name in own ? Reflect.get(own, name) : this.memberOf(name)) },
    );
    return facade;
  }

  async borrow(): Promise<Pick<Loan<Connection>, 'connection' | 'release'>> {
    this.resource ??= await (this.opening ??= this.open((login) => this.listening(this.create(login))));
    for (const { resource } = this; ;) {
      const held = resource.hold();
      const borrowing = held.value.borrow();
      try {
        return holding(await abortable(borrowing, held.signal), held);
      } catch (error) {
        const isOverdue = held.signal.aborted;
        held.release();
        if (!isOverdue) throw error;
        // A pool that is closing never serves its queue, so the request moves to the newest one.
        borrowing.then(
          (late) => late.destroy(),
          () => undefined,
        );
      }
    }
  }

  async end(): Promise<void> {
    const resource = await this.opening?.catch(() => undefined);
    this.resource = undefined;
    await resource?.close();
  }

  private listening(pool: DriverPool<Connection>): DriverPool<Connection> {
    for (const [event, listener] of this.listeners) pool.native.on(event, listener);
    return pool;
  }

  private memberOf(name: string | symbol): unknown {
    const native = this.resource?.current.native;
    const member: unknown = native && Reflect.get(native, name);
    return typeof member === 'function' ? member.bind(native) : member;
  }
}

function holding<Connection>(
  { connection, release, destroy }: Loan<Connection>,
  held: HeldResource<unknown>,
): Pick<Loan<Connection>, 'connection' | 'release'> {
  let isReturned = false;
  const once = (end: () => void): void => {
    if (isReturned) return;
    isReturned = true;
    end();
    held.release();
  };
  held.signal.addEventListener('abort', () => once(destroy));
  return { connection, release: (error) => once(() => release(error)) };
}

/** Calls a callback outside the promise chain, so that its own error is not taken for that of the promise. */
export function withCallback<T>(
  promise: Promise<T>,
  callback: ((error: unknown, value?: T) => void) | undefined,
): Promise<T> | undefined {
  if (callback === undefined) return promise;
  promise.then(
    (value) => queueMicrotask(() => callback(undefined, value)),
    (error: unknown) => queueMicrotask(() => callback(error)),
  );
  return undefined;
}

/** The fields that a login sets, under the names that both drivers use. */
export function loginFields({
  host,
  port,
  username,
  password,
  database,
}: DatabaseLogin): Record<string, string | number> {
  const texts = Object.entries({ host, user: username, password, database }).filter(
    ([, value]) => value !== undefined,
  );
  // A document can have a number where the driver needs a string.
  const fields = Object.fromEntries(texts.map(([name, value]) => [name, String(value)]));
  return port === undefined ? fields : { ...fields, port: Number(port) };
}
