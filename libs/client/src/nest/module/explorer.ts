import { DiscoveryService, type ModuleRef, type ModulesContainer } from '@nestjs/core';
import { InvalidArgumentError } from '../../base/errors.js';
import { wrapLockedMethods } from '../locks/outer-wrapper.js';
import { declaredMethods, metadataOf } from '../methods/declared-methods.js';
import { lazyModulesOf } from '../methods/lazy-modules.js';
import { checkMethods, prototypesOf } from '../methods/method-checks.js';
import { bindInstance } from './application-registry.js';
import { type Connections } from './connections.js';
import { instancesOf, type ProviderWrapper as Wrapper, wrappersOf } from './registrations.js';
import { bindScopedInstances, releaseSingletons } from './scoped-instances.js';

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
  /** Called once for each method, before any hook or when its lazy module is loaded. An error fails the start or the load. */
  bind(target: FeatureTarget<M>): void;
  /** Called instead of `bind` for a class that Nest instantiates for each request. @param method `Class.method`. */
  bindPerRequest?(metadata: M, connections: Connections, method: string): void;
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
export class ConclaveExplorer {
  private readonly seen = new WeakSet<object>();
  private startupModules = new Set<unknown>();

  constructor(
    private readonly modules: ModulesContainer,
    private readonly connections: Connections,
  ) {
    wrapLockedMethods(prototypesOf(wrappersOf(modules)));
    bindScopedInstances(wrappersOf(modules), connections);
  }

  /** Call it once, before the first hook. */
  bindAll(): void {
    this.startupModules = new Set(this.modules.values());
    releaseSingletons(wrappersOf(this.modules));
    checkMethods(this.wrappers(), { isLazy: false });
    for (const wrapper of this.wrappers()) this.bindProvider(wrapper);
    const { lifecycle, values } = this.connections;
    const { readers } = values.variables;
    const instances = new Set(
      this.wrappers()
        .flatMap(instancesOf)
        .filter((each) => this.seen.has(each)),
    );
    lifecycle.onStart(() => readers.beginBootstrap([...instances]));
    lifecycle.onUp(() => readers.endStartup());
  }

  /** Call it after each lazy load, with its result. An error fails the load. */
  bindLazyModules(loaded: ModuleRef): void {
    const modules = lazyModulesOf(loaded, this.modules, this.startupModules);
    const lazy = modules.flatMap(({ providers }) => [...providers.values()]);
    checkMethods([...lazy, ...modules.flatMap(({ controllers }) => [...controllers.values()])], {
      isLazy: true,
    });
    wrapLockedMethods(prototypesOf(lazy));
    bindScopedInstances(lazy, this.connections);
    releaseSingletons(lazy);
    for (const wrapper of lazy) this.bindProvider(wrapper);
  }

  private bindProvider(wrapper: Wrapper): void {
    if (!wrapper.isDependencyTreeStatic()) this.bindPerRequest(wrapper);
    else for (const [feature, target] of this.newTargets(wrapper)) feature.bind(target);
  }

  private wrappers(): readonly Wrapper[] {
    const discovery = new DiscoveryService(this.modules);
    return [...discovery.getProviders(), ...discovery.getControllers()];
  }

  /** Records the application of a provider's new instances, and returns their decorated methods. */
  private newTargets(wrapper: Wrapper): (readonly [Feature, FeatureTarget])[] {
    const { connections } = this;
    const targets: (readonly [Feature, FeatureTarget])[] = [];
    for (const instance of instancesOf(wrapper)) {
      if (this.seen.has(instance)) continue;
      this.seen.add(instance);
      bindInstance(instance, connections);
      const provider = { instance, token: wrapper.token, module: wrapper.host?.metatype, connections };
      for (const method of declaredMethods(Reflect.getPrototypeOf(instance))) {
        for (const feature of features().values()) {
          const metadata = metadataOf(feature.key, method);
          if (metadata !== undefined)
            targets.push([feature, { ...provider, methodName: method.name, metadata }]);
        }
      }
    }
    return targets;
  }

  private bindPerRequest(wrapper: Wrapper): void {
    const prototype = (wrapper.metatype as { readonly prototype?: object } | null)?.prototype;
    for (const method of declaredMethods(prototype ?? null)) {
      const title = `${wrapper.name}.${method.name}`;
      for (const feature of features().values()) {
        const metadata = metadataOf(feature.key, method);
        if (metadata === undefined) continue;
        if (feature.onlyStatic !== undefined)
          throw new InvalidArgumentError(
            `${feature.onlyStatic} on ${title}: Nest creates this class for each request; use a class with the default scope`,
          );
        feature.bindPerRequest?.(metadata, this.connections, title);
      }
    }
  }
}
