import {
  Inject,
  Injectable,
  type OnApplicationBootstrap,
  type OnApplicationShutdown,
  type OnModuleDestroy,
  type OnModuleInit,
} from '@nestjs/common';
import { DiscoveryService, MetadataScanner, ModulesContainer } from '@nestjs/core';
import { InvalidArgumentError } from '../../base/errors.js';
import { ConclaveMetrics } from '../metrics/conclave-metrics.js';
import { bindInstance, Connections, setRunning } from './connections.js';
import { type ProviderWrapper as Wrapper } from './registrations.js';
import { watchForShutdownHooks } from './shutdown-hooks.js';
import { clockOf } from './started-client.js';
import { afterBootstrap } from './bootstrap-end.js';
import { beforeShutdown } from './shutdown-start.js';

/** A decorated method, on an instance that Nest made. */
export interface FeatureTarget<M = unknown> {
  readonly instance: object;
  /** The provider's token, and the class of the module that provides it. */
  readonly token: unknown;
  readonly module: unknown;
  readonly methodName: string;
  /** The data that the decorator stored. */
  readonly metadata: M;
  readonly connections: Connections;
}

/** Handles the methods that carry a certain metadata key. */
export interface Feature<M = unknown> {
  readonly key: symbol;
  /** Called once for each method before any onApplicationBootstrap. An error fails the start. */
  bind(target: FeatureTarget<M>): void;
  /**
   * The name of the decorator, for an error message. Set when the decorator cannot work on a class that Nest
   * instantiates for each request.
   */
  readonly onlyStatic?: string;
}

/**
 * Registers a feature when the file of its decorator is loaded. If several copies of the package register the
 * same key, the first one counts.
 */
export function registerFeature<M>(feature: Feature<M>): void {
  const all = features();
  if (!all.has(feature.key)) all.set(feature.key, feature as Feature);
}

function features(): Map<symbol, Feature> {
  const key = Symbol.for('@conclave/client/nest/features');
  const holder = globalThis as unknown as Record<symbol, Map<symbol, Feature> | undefined>;
  return (holder[key] ??= new Map());
}

/** Finds the instances of the application, and their methods with the SDK's decorators. */
@Injectable()
export class ConclaveExplorer
  implements OnModuleInit, OnApplicationBootstrap, OnModuleDestroy, OnApplicationShutdown
{
  constructor(
    @Inject(DiscoveryService) private readonly discovery: DiscoveryService,
    @Inject(MetadataScanner) private readonly scanner: MetadataScanner,
    @Inject(Connections) private readonly connections: Connections,
    @Inject(ConclaveMetrics) private readonly metrics: ConclaveMetrics,
    @Inject(ModulesContainer) private readonly modules: ModulesContainer,
  ) {}

  onModuleInit(): void {
    const seen = new Set<object>();
    for (const wrapper of [...this.discovery.getProviders(), ...this.discovery.getControllers()]) {
      for (const instance of instancesOf(wrapper)) {
        if (seen.has(instance)) continue;
        seen.add(instance);
        bindInstance(instance, this.connections);
        this.bindMethods(instance, wrapper);
      }
      if (!wrapper.isDependencyTreeStatic()) this.refuse(wrapper);
    }
    setRunning(this.connections, true);
    const { lifecycle, values } = this.connections;
    const { readers } = values.variables;
    lifecycle.onStart(() => readers.beginBootstrap([...seen]));
    lifecycle.onUp(() => readers.endStartup());
    afterBootstrap(this.modules, () => lifecycle.endBootstrap());
    beforeShutdown(this.modules, lifecycle.application);
  }

  onApplicationBootstrap(): void {
    const [first] = this.connections.all();
    if (first !== undefined) {
      const watching = watchForShutdownHooks(clockOf(first.options));
      this.connections.lifecycle.onStop(() => watching.cancel());
    }
    this.metrics.publish();
    this.connections.lifecycle.start();
  }

  async onModuleDestroy(): Promise<void> {
    await this.connections.lifecycle.stop();
    this.connections.values.close();
  }

  onApplicationShutdown(): void {
    setRunning(this.connections, false);
    this.connections.lifecycle.close();
  }

  private bindMethods(instance: object, { token, host }: Wrapper): void {
    const provider = { instance, token, module: host?.metatype, connections: this.connections };
    for (const [methodName, method] of this.methodsOf(Object.getPrototypeOf(instance) as object | null)) {
      for (const feature of features().values()) {
        const metadata: unknown = Reflect.getMetadata(feature.key, method);
        if (metadata === undefined) continue;
        feature.bind({ ...provider, methodName, metadata });
      }
    }
  }

  private refuse(wrapper: Wrapper): void {
    const prototype = (wrapper.metatype as { readonly prototype?: object } | null)?.prototype;
    for (const [methodName, method] of this.methodsOf(prototype ?? null)) {
      for (const { key, onlyStatic } of features().values()) {
        if (onlyStatic === undefined || Reflect.getMetadata(key, method) === undefined) continue;
        throw new InvalidArgumentError(
          `${onlyStatic} on ${wrapper.name}.${methodName}: Nest creates this class for each request; use a class with the default scope`,
        );
      }
    }
  }

  private methodsOf(prototype: object | null): [string, object][] {
    if (prototype === null || prototype === Object.prototype) return [];
    return this.scanner
      .getAllMethodNames(prototype)
      .map((name): [string, object] => [name, (prototype as Record<string, object>)[name] ?? {}])
      .filter(([, method]) => typeof method === 'function');
  }
}

function instancesOf(wrapper: Wrapper): object[] {
  if (!wrapper.isDependencyTreeStatic()) return [];
  const made = wrapper.isTransient
    ? wrapper.getStaticTransientInstances().map((host) => host?.instance as unknown)
    : [wrapper.instance as unknown];
  return made.filter((one) => typeof one === 'object' && one !== null);
}
