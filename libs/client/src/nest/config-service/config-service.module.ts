import { Global, Module, type Type } from '@nestjs/common';
import { ModulesContainer } from '@nestjs/core';
import { Connections } from '../module/connections.js';
import { providersOf } from '../module/registrations.js';
import { extendedNestConfig, injectedObjects, type NestConfig } from './config-host.js';
import { bridgeOf, type ConfigServiceLike } from './config-service-bridge.js';

/** Connections wait for this provider, because their config classes fall back to the values of ConfigService. */
export const configServiceAttached = Symbol('ConfigService reads the store');

let made: readonly Type[] | undefined;

/**
 * The modules that find the ConfigService of an application. There is only one, wherever ConfigModule is
 * imported, because all ConfigModules share the service of one host module. The list is empty when
 * @nestjs/config is not installed.
 */
export function configServiceModules(): readonly Type[] {
  made ??= makeModules();
  return made;
}

function makeModules(): readonly Type[] {
  const peer = extendedNestConfig();
  if (peer === undefined) return [];

  @Global()
  @Module({
    imports: [peer.ConfigModule],
    providers: [
      {
        provide: configServiceAttached,
        inject: [peer.ConfigService, Connections, ModulesContainer],
        useFactory: (service: ConfigServiceLike, connections: Connections, modules: ModulesContainer) =>
          attach(service, connections, modules, peer),
      },
    ],
    exports: [configServiceAttached],
  })
  class ConclaveConfigServiceModule {}
  return [ConclaveConfigServiceModule];
}

/** Returns whether the application uses ConfigService. */
function attach(
  service: ConfigServiceLike,
  connections: Connections,
  modules: ModulesContainer,
  peer: NestConfig,
): boolean {
  const { values, startupReads, classFallback } = bridgeOf(service);
  connections.lifecycle.onStart(() => startupReads.endStartup(injectedObjects(modules, peer)));
  // The plain import of ConfigModule above only adds an alias. ConfigModule.forRoot and forFeature
  // have a provider of their own, so its presence shows that the application uses ConfigService.
  if (!providersOf(modules).some(({ token, isAlias }) => token === peer.ConfigService && !isAlias))
    return false;
  connections.values = values;
  connections.configs.applicationValue = classFallback;
  return true;
}
