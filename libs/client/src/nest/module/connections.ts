import { stepsOf } from '../../base/application-phase.js';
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
  private readonly started: NamedConnection[] = [];
  private readonly listeners: ((connection: NamedConnection) => void)[] = [];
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
    this.lifecycle.announceClient(name);
  }

  /** Calls back for each connection that has begun to start, now or later. An error fails the start. */
  onConnection(listener: (connection: NamedConnection) => void): void {
    this.listeners.push(listener);
    for (const connection of this.started) listener(connection);
  }

  /** Call it before the connection reads any value. */
  beginStart(name: string = defaultConnection): void {
    const connection = this.get(name);
    this.started.push(connection);
    for (const listener of this.listeners) listener(connection);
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

  /** Closes the clients if Nest cannot create the application, because it calls no hook then. */
  async abandon(): Promise<void> {
    if (this.lifecycle.isCreated) return;
    await Promise.allSettled(
      this.all().map(({ client }) => stepsOf(client)?.closeWithin(0, false) ?? client.close()),
    );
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
