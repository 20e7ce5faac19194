import { InvalidArgumentError } from '../../base/errors.js';
import { type ConclaveClient } from '../../client.js';
import { LiveValues } from '../config-service/live-values.js';
import { ConfigRefs } from '../config/config-refs.js';
import { Lifecycle } from './lifecycle.js';
import { type ConclaveModuleOptions } from './options.js';
import { defaultConnection } from './tokens.js';

export interface NamedConnection {
  readonly name: string;
  readonly client: ConclaveClient;
  readonly options: ConclaveModuleOptions;
}

/** An election or a lock that `forFeature` has named. */
export interface NamedFeature {
  readonly kind: 'election' | 'lock';
  readonly feature: string;
  /** The name of the connection. */
  readonly name: string;
}

/** The client that the application's connection and its test replacement both provide. */
interface ReplacedConnection {
  readonly client: Promise<ConclaveClient>;
  readonly resolve: (client: ConclaveClient) => void;
}

/**
 * The connections of one Nest application by name, with everything that belongs to the application as a
 * whole.
 */
export class Connections {
  private readonly byName = new Map<string, NamedConnection>();
  private readonly replacements = new Map<string, ReplacedConnection>();
  private readonly named: NamedFeature[] = [];
  readonly lifecycle = new Lifecycle();
  readonly configs = new ConfigRefs(this.lifecycle);
  /** The live values for ConfigService. The service's own instance replaces this one before a connection starts. */
  values = new LiveValues(false);

  /** @throws InvalidArgumentError when there is no connection of that name. */
  client(name: string = defaultConnection): ConclaveClient {
    return this.get(name).client;
  }

  /** @throws InvalidArgumentError when there is no connection of that name. */
  options(name: string = defaultConnection): ConclaveModuleOptions {
    return this.get(name).options;
  }

  has(name: string): boolean {
    return this.byName.has(name);
  }

  /** @throws InvalidArgumentError when there already is a connection of that name. */
  add(name: string, client: ConclaveClient, options: ConclaveModuleOptions): void {
    if (this.byName.has(name)) {
      throw new InvalidArgumentError(
        `two connections are named '${name}': give one ConclaveModule.forRoot(…) another name`,
      );
    }
    this.byName.set(name, { name, client, options });
  }

  replaced(name: string): ReplacedConnection {
    let resolve: ReplacedConnection['resolve'] = () => undefined;
    const client = new Promise<ConclaveClient>((given) => (resolve = given));
    const replaced = this.replacements.get(name) ?? { client, resolve };
    this.replacements.set(name, replaced);
    return replaced;
  }

  all(): readonly NamedConnection[] {
    return [...this.byName.values()];
  }

  addFeature(feature: NamedFeature): void {
    const isKnown = this.features(feature.kind).some(
      (one) => one.feature === feature.feature && one.name === feature.name,
    );
    if (!isKnown) this.named.push(feature);
  }

  /** The locks or elections that `forFeature` names. The list is complete when onModuleInit is called. */
  features(kind: NamedFeature['kind']): readonly NamedFeature[] {
    return this.named.filter((one) => one.kind === kind);
  }

  /** Closes the clients after a failed start, because Nest calls no hook then. */
  async abandon(): Promise<void> {
    if (this.lifecycle.isRunning) return;
    await Promise.allSettled(this.all().map(({ client }) => client.close({ drain: 0 })));
  }

  private get(name: string): NamedConnection {
    const found = this.byName.get(name);
    if (found !== undefined) return found;
    const known = [...this.byName.keys()].map((other) => `'${other}'`).join(', ') || 'none';
    throw new InvalidArgumentError(
      `there is no connection '${name}' (existing: ${known}); import ConclaveModule.forRoot({ name: '${name}', … }) in the root module`,
    );
  }
}

/** All copies of the SDK in one process share this data. */
interface Applications {
  readonly instances: WeakMap<object, Connections>;
  readonly running: Set<Connections>;
}

function applications(): Applications {
  const holder = globalThis as unknown as Record<symbol, unknown>;
  const instances = Symbol.for('@conclave/client/nest/instances');
  const running = Symbol.for('@conclave/client/nest/applications');
  return {
    instances: (holder[instances] ??= new WeakMap()) as Applications['instances'],
    running: (holder[running] ??= new Set()) as Applications['running'],
  };
}

/** Records the application that an instance belongs to. */
export function bindInstance(instance: object, connections: Connections): void {
  applications().instances.set(instance, connections);
}

/** Records that an application has started or ended. */
export function setRunning(connections: Connections, isRunning: boolean): void {
  const { running } = applications();
  if (isRunning) running.add(connections);
  else running.delete(connections);
}

/**
 * Returns the connections of the application that a provider instance belongs to. Request-scoped instances, and those
 * that Nest did not create, are not recorded. They belong to the running application, if there is exactly one.
 *
 * @throws InvalidArgumentError when the application cannot be determined.
 */
export function connectionsOf(instance: object): Connections {
  const { instances, running } = applications();
  const known = instances.get(instance);
  if (known !== undefined) return known;
  const [only, ...others] = running;
  if (only !== undefined && others.length === 0) return only;
  const name = instance.constructor?.name || 'this object';
  throw new InvalidArgumentError(
    only === undefined
      ? `${name} belongs to no running application: import ConclaveModule.forRoot(…) and call it after startup`
      : `${name} was not created by Nest, and ${running.size} applications are running: register it as a provider or controller`,
  );
}
