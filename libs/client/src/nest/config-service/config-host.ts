import { type ClassProvider, type FactoryProvider, type Provider, type Type } from '@nestjs/common';
import { ModulesContainer } from '@nestjs/core';
import { isConclaveError } from '../../base/errors.js';
import { Connections } from '../module/connections.js';
import { optionalPeer } from '../module/optional-peer.js';
import { providersOf, type ProviderWrapper } from '../module/registrations.js';
import { type ConfigServiceBridge } from './config-service-bridge.js';
import { type ConfigServiceLike, intercept } from './service-hooks.js';
import { bridgeOf, closeBridge, hooksOf, openBridge, removeBridge } from './service-registry.js';

export interface NestConfig {
  readonly ConfigModule: Type;
  readonly ConfigService: Type<ConfigServiceLike>;
}

/** Adds the values of one `configCenterLoader` to a service. */
export type Load = (bridge: ConfigServiceBridge, modules: ModulesContainer) => Promise<void>;

const loads = new WeakMap<object, Load>();
let extended: NestConfig | undefined;

/**
 * Returns @nestjs/config, or undefined when it is not installed. On the first call, it puts a step of the SDK before
 * the provider of the one service that all ConfigModules share. Every way to inject ConfigService waits for that
 * provider, whereas a plain `imports: [ConfigModule]` does not wait for the factories in `load`.
 */
export function extendedNestConfig(): NestConfig | undefined {
  if (extended !== undefined) return extended;
  try {
    extended = optionalPeer<NestConfig>('@nestjs/config', 'ConfigService');
  } catch (error) {
    if (isConclaveError(error)) return undefined;
    throw error;
  }
  const peer = extended;
  intercept(peer.ConfigService.prototype as ConfigServiceLike, hooksOf);
  for (const host of Reflect.getMetadata('imports', peer.ConfigModule) as Type[]) {
    const providers = Reflect.getMetadata('providers', host) as Provider[];
    Reflect.defineMetadata(
      'providers',
      providers.flatMap((provider) => withPreparation(provider, peer)),
      host,
    );
  }
  return extended;
}

function withPreparation(provider: Provider, peer: NestConfig): Provider[] {
  if ((provider as FactoryProvider).provide === 'CONFIGURATION_TOKEN')
    return [withBridge(provider as FactoryProvider<object>)];
  if ((provider as ClassProvider).useClass !== peer.ConfigService) return [provider];
  const plain = Symbol('ConfigService before it reads the store');
  const prepared: FactoryProvider = {
    provide: (provider as ClassProvider).provide,
    inject: [plain, ModulesContainer],
    useFactory: (service: ConfigServiceLike, modules: ModulesContainer) => prepare(service, modules, peer),
  };
  return [{ provide: plain, useClass: peer.ConfigService }, prepared];
}

/** A module's own ConfigService waits only for this provider. */
function withBridge(provider: FactoryProvider<object>): FactoryProvider {
  const useFactory = (): object => {
    const shared = provider.useFactory();
    openBridge(shared);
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
  if (!all.some(({ token }) => token === Connections))
    (pending.length === 0 ? removeBridge : closeBridge)(service);
  if (pending.length === 0) return service;
  // Config classes fall back to the application's own values, so validation needs them.
  const own = all.filter(
    ({ host, token }) =>
      host?.metatype === peer.ConfigModule && token !== peer.ConfigService && token !== peer.ConfigModule,
  );
  await Promise.all(own.map(async ({ settlementSignal }) => settlementSignal?.asPromise()));
  for (const load of pending) await load(bridgeOf(service), modules);
  return service;
}

/** Lets `load` run in place of a factory, in applications that pass the factory itself to ConfigModule. */
export function registerLoad(factory: object, load: Load): void {
  if (extendedNestConfig() !== undefined) loads.set(factory, load);
}

/** Undefined for a factory that `registerAs` has named, because its values belong under that name. */
export function loadOf(wrapper: Partial<ProviderWrapper> | undefined): Load | undefined {
  const factory = wrapper?.metatype;
  if (typeof factory !== 'function' || 'KEY' in factory) return undefined;
  return wrapper?.host?.metatype === extended?.ConfigModule ? loads.get(factory) : undefined;
}

/** The names of the `registerAs` objects that the application's providers and controllers inject by their KEY. */
export function injectedObjects(modules: ModulesContainer, { ConfigModule }: NestConfig): readonly string[] {
  const consumers = [...modules.values()]
    .filter(({ metatype }) => metatype !== ConfigModule)
    .flatMap(({ providers, controllers, injectables }) => [
      ...providers.values(),
      ...controllers.values(),
      ...injectables.values(),
    ]);
  const dependencies = consumers.flatMap((consumer) => [
    ...(consumer.getCtorMetadata() ?? []),
    ...(consumer.getPropertiesMetadata() ?? []).map(({ wrapper }) => wrapper),
  ]);
  // A missing optional dependency leaves a gap.
  const tokens = dependencies.map((wrapper: ProviderWrapper | undefined) => wrapper?.token);
  const names = tokens.flatMap(
    (token) => (typeof token === 'string' ? /^CONFIGURATION\((.+)\)$/.exec(token)?.[1] : undefined) ?? [],
  );
  return [...new Set(names)];
}
