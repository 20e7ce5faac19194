import {
  type ClassProvider,
  type DynamicModule,
  type FactoryProvider,
  type Provider,
  type Type,
} from '@nestjs/common';
import { ContextIdFactory, ModulesContainer } from '@nestjs/core';
import { checkPrivateParts, missingMembers, requirePrivateParts } from '../../base/private-parts.js';
import { Connections } from '../module/connections.js';
import { installedPeer } from '../module/optional-peer.js';
import { providersOf, type ProviderWrapper } from '../module/registrations.js';
import { type ConfigServiceBridge } from './config-service-bridge.js';
import { nestConfig, requireSharedObject } from './private-service-parts.js';
import { type RootOptions } from './root-calls.js';
import { type ConfigServiceLike, intercept } from './service-hooks.js';
import { ServicePrototype } from './service-prototype.js';
import { bridgeOf, closeBridge, hooksOf, openBridge, removeBridge } from './service-registry.js';

export interface NestConfig {
  readonly ConfigModule: Type & {
    forRoot: (options?: RootOptions) => DynamicModule | Promise<DynamicModule>;
    forFeature(factory: () => object): DynamicModule;
  };
  readonly ConfigService: Type<ConfigServiceLike>;
  readonly getConfigToken: (name: string) => string;
}

/** Adds the values of one `configCenterLoader` to a service. */
export type Load = (bridge: ConfigServiceBridge, modules: ModulesContainer) => Promise<void>;

const sharedToken = 'CONFIGURATION_TOKEN';

/** The factories that the SDK adds to ConfigModule for `registerAs` objects. */
export const waitsForRelease = new WeakSet<object>();

const loads = new WeakMap<object, Load>();
let loaded: NestConfig | undefined;
/** Undefined until an application may need it. */
let extension: { readonly prototype: ServicePrototype; readonly missing: readonly string[] } | undefined;

/** Returns @nestjs/config, or undefined when it is not installed. */
export function installedNestConfig(): NestConfig | undefined {
  return (loaded ??= installedPeer<NestConfig>(nestConfig));
}

/**
 * On the first call, it puts a step of the SDK before the provider of the one service that all ConfigModules share.
 * Every way to inject ConfigService waits for that provider, whereas a plain `imports: [ConfigModule]` does not wait
 * for the factories in `load`.
 */
export function extendNestConfig(peer: NestConfig): void {
  if (extension !== undefined) return;
  const providersIn = (host: Type): Provider[] =>
    (Reflect.getMetadata('providers', host) ?? []) as Provider[];
  const hosts = (Reflect.getMetadata('imports', peer.ConfigModule) ?? []) as Type[];
  const providers = hosts.flatMap(providersIn);
  extension = {
    prototype: new ServicePrototype(peer.ConfigService.prototype as ConfigServiceLike, hooksOf),
    missing: [
      ...(providers.some(isSharedObject) ? [] : [sharedToken]),
      ...(providers.some((each) => isSharedService(each, peer)) ? [] : ['ConfigHostModule']),
    ],
  };
  for (const host of hosts) {
    const extended = providersIn(host).flatMap((provider) => withPreparation(provider, peer));
    Reflect.defineMetadata('providers', extended, host);
  }
}

/**
 * Keeps the methods of ConfigService replaced, because the application reads the store through them.
 *
 * @throws InvalidArgumentError if @nestjs/config has changed.
 */
export function interceptServices(service: ConfigServiceLike, peer: NestConfig): void {
  extendNestConfig(peer);
  requirePrivateParts(nestConfig, extension!.missing, 'ConfigService would not show released values');
  requireSharedObject(peer.ConfigService);
  extension!.prototype.hold(bridgeOf(service));
  // A test can replace the service with an object of another class.
  intercept(service, hooksOf);
}

/** Restores the methods of ConfigService, unless another application reads the store through them. */
export function releaseServices(service: ConfigServiceLike): void {
  extension?.prototype.release(bridgeOf(service));
  closeBridge(service);
}

function isSharedObject(provider: Provider): provider is FactoryProvider<object> {
  return 'useFactory' in provider && provider.provide === sharedToken;
}

function isSharedService(provider: Provider, peer: NestConfig): provider is ClassProvider {
  return 'useClass' in provider && provider.useClass === peer.ConfigService;
}

function withPreparation(provider: Provider, peer: NestConfig): Provider[] {
  if (isSharedObject(provider)) return [withBridge(provider)];
  if (!isSharedService(provider, peer)) return [provider];
  const plain = Symbol('ConfigService before it reads the store');
  const prepared: FactoryProvider = {
    provide: provider.provide,
    inject: [plain, ModulesContainer],
    useFactory: (service: ConfigServiceLike, modules: ModulesContainer) => prepare(service, modules, peer),
  };
  return [{ provide: plain, useClass: peer.ConfigService }, prepared];
}

/**
 * A module's own ConfigService waits only for this provider. The options of a connection can depend on reads that
 * must be recorded, so the methods are replaced before it is known whether the application needs that.
 */
function withBridge(provider: FactoryProvider<object>): FactoryProvider {
  const useFactory = (...dependencies: unknown[]): object => {
    const shared = provider.useFactory(...dependencies);
    extension!.prototype.hold(openBridge(shared));
    return shared;
  };
  return { ...provider, useFactory };
}

/** Other applications in the same process get their service unchanged. */
async function prepare(
  service: ConfigServiceLike,
  modules: ModulesContainer,
  peer: NestConfig,
): Promise<ConfigServiceLike> {
  const all = providersOf(modules);
  const pending = all.flatMap((wrapper) => loadOf(wrapper) ?? []);
  const hasConnections = all.some(({ token }) => token === Connections);
  if (!hasConnections && pending.length === 0) {
    releaseServices(service);
    removeBridge(service);
  }
  if (pending.length === 0) return service;
  if (!hasConnections) closeBridge(service);
  interceptServices(service, peer);
  await ownValuesLoaded(modules, peer);
  for (const load of pending) await load(bridgeOf(service), modules);
  return service;
}

/**
 * Waits for the factories of ConfigModule. Config classes fall back to their values, so validation needs them.
 *
 * @throws InvalidArgumentError if Nest has changed (rejects).
 */
export async function ownValuesLoaded(modules: ModulesContainer, peer: NestConfig): Promise<void> {
  const providers = providersOf(modules).filter(
    ({ host, token, metatype }) =>
      host?.metatype === peer.ConfigModule &&
      token !== peer.ConfigService &&
      token !== peer.ConfigModule &&
      !waitsForRelease.has(metatype as object),
  );
  const loaders = providers.filter((wrapper) => loadOf(wrapper) !== undefined);
  const consequence = 'configCenterLoader() would load values that are not validated';
  const canWait = loaders.every((loader) => creationOf(loader) !== undefined);
  requirePrivateParts('@nestjs/core', canWait ? [] : ['settlementSignal'], consequence);
  await Promise.all(providers.map(async (provider) => creationOf(provider)));
  // A loader that has recognized its provider returns no values.
  const areRecognized = loaders.every(({ instance }) => Object.keys(Object(instance) as object).length === 0);
  requirePrivateParts('@nestjs/core', areRecognized ? [] : ["a factory's provider as `this`"], consequence);
}

/** Nest 10.0 keeps the promise only next to the instance, which a static provider shares with every context. */
function creationOf(provider: Partial<ProviderWrapper>): Promise<unknown> | undefined {
  return (
    provider.settlementSignal?.asPromise?.() ??
    provider.getInstanceByContextId?.(ContextIdFactory.create()).donePromise
  );
}

/** Lets `load` run in place of a factory, in applications that pass the factory itself to ConfigModule. */
export function registerLoad(factory: object, load: Load): void {
  const peer = installedNestConfig();
  if (peer === undefined) return;
  extendNestConfig(peer);
  loads.set(factory, load);
}

/** @throws InvalidArgumentError if a loader's step cannot have been put before the service. */
export function requireLoadStep(): void {
  requirePrivateParts(nestConfig, extension?.missing ?? [], 'configCenterLoader() would load no values');
}

/** Undefined for a factory that `registerAs` has named, because its values belong under that name. */
export function loadOf(wrapper: Partial<ProviderWrapper> | undefined): Load | undefined {
  const factory = wrapper?.metatype;
  if (typeof factory !== 'function' || 'KEY' in factory) return undefined;
  return wrapper?.host?.metatype === loaded?.ConfigModule ? loads.get(factory) : undefined;
}

/** The names of the `registerAs` objects that the application's providers and controllers inject by their KEY. */
export function injectedObjects(modules: ModulesContainer, peer: NestConfig): readonly string[] {
  const consumers = [...modules.values()]
    .filter(({ metatype }) => metatype !== peer.ConfigModule)
    .flatMap(({ providers, controllers, injectables }) => [
      ...providers.values(),
      ...controllers.values(),
      ...injectables.values(),
    ]);
  const missing = missingMembers(consumers[0], 'getCtorMetadata', 'getPropertiesMetadata');
  if (!checkPrivateParts('@nestjs/core', missing, 'an outdated registerAs object causes no warning'))
    return [];
  const dependencies = consumers.flatMap((consumer) => [
    ...(consumer.getCtorMetadata() ?? []),
    ...(consumer.getPropertiesMetadata() ?? []).map(({ wrapper }) => wrapper),
  ]);
  // A missing optional dependency leaves a gap.
  const tokens = dependencies.map((wrapper: ProviderWrapper | undefined) => wrapper?.token);
  return [...new Set(tokens.flatMap((token) => factoryNameOf(token, peer) ?? []))];
}

/** The name under which a `load` or `registerAs` factory is provided. Undefined for any other token. */
export function factoryNameOf(token: unknown, { getConfigToken }: NestConfig): string | undefined {
  if (typeof token !== 'string') return undefined;
  const [prefix = '', suffix = ''] = getConfigToken('\0').split('\0');
  const name = token.slice(prefix.length, token.length - suffix.length);
  return getConfigToken(name) === token ? name : undefined;
}
