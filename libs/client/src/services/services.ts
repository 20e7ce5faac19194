import { defer, filter, finalize, map, type Observable, ReplaySubject, share } from 'rxjs';
import { inSubscriberContext } from '../base/async-context.js';
import { explain, explained } from '../concurrency/claims/permission-error.js';
import { type Location, type ScopeOptions } from '../concurrency/claims/scopes.js';
import { type ServiceContext } from './context.js';
import { InstanceList } from './instance-list.js';
import { decodeInstance, type ServiceInstance } from './instance.js';
import { randomName } from './own-put.js';
import { LiveRegistration } from './live-registration.js';
import { type RegisterOptions, type Registration } from './registration.js';

/** Registers instances of services, and lists them with their addresses. */
export class Services {
  /** The lists that have subscribers, by `all` and key prefix. */
  private readonly lists = new Map<string, Observable<readonly ServiceInstance[]>>();

  constructor(private readonly context: ServiceContext) {}

  /**
   * Registers this instance of a service until it is deregistered or the process exits. Resolves when the key
   * is written.
   *
   * @throws InvalidArgumentError for an empty name or id; any ConclaveError when the store cannot be written
   * (rejects).
   */
  async register(service: string, options: RegisterOptions): Promise<Registration> {
    const { host, random, scopes } = this.context;
    const location = scopes.locateInOneScope('services', service, options);
    const id = options.id ?? `${host.identity}:${randomName(random)}`;
    return explained(new LiveRegistration(this.context, location, id, options).begin(), scopes, location);
  }

  /**
   * Emits the instances of a service now and after each change, sorted by id. While the store cannot be
   * reached, the last known ones stay. Without `all` only healthy instances are listed.
   */
  instances$(
    service: string,
    options: { readonly all?: boolean } & ScopeOptions = {},
  ): Observable<readonly ServiceInstance[]> {
    const all = options.all ?? false;
    const location = this.context.scopes.locateInOneScope('services', service, options);
    const name = `${all} ${location.prefix}`;
    return defer(() => {
      const shared = this.lists.get(name) ?? this.list(location, all, () => this.lists.delete(name));
      this.lists.set(name, shared);
      return inSubscriberContext(shared);
    });
  }

  /** One watch, and one sorted list after each change, for all subscribers; until the last one leaves. */
  private list(service: Location, all: boolean, left: () => void): Observable<readonly ServiceInstance[]> {
    const codec = {
      decode: (value: Uint8Array, key: string): ServiceInstance => decodeInstance(service, key, value),
    };
    const list = new InstanceList(all);
    return this.context.watches.state(service.prefix, { codec, keepWarm: 0 }).pipe(
      explain(this.context.scopes, service),
      map((view) => list.after(view)),
      filter((instances) => instances !== undefined),
      finalize(left),
      share({ connector: () => new ReplaySubject(1) }),
    );
  }
}
