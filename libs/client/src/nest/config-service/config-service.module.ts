import { Global, Module, type Type } from '@nestjs/common';
import { ModulesContainer } from '@nestjs/core';
import { Connections } from '../module/connections.js';
import { oncePerApplication } from '../module/once-per-application.js';
import { providersOf } from '../module/registrations.js';
import { extendedNestConfig, injectedObjects, type NestConfig } from './config-host.js';
import { LiveValues } from './live-values.js';
import { copiedVariables } from './load-factories.js';
import { type ConfigServiceLike } from './service-hooks.js';
import { adoptService, bridgeOf, closeBridge } from './service-registry.js';

/** Connections wait for this provider, because their config classes fall back to the values of ConfigService. */
export const configServiceAttached = Symbol('ConfigService reads the store');

let made: readonly Type[] | undefined;

/**
 * The modules that find the ConfigService that all ConfigModules of an application share. The list is empty when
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
        inject: [Connections, peer.ConfigService, ModulesContainer],
        useFactory: oncePerApplication(
          (connections: Connections, service: ConfigServiceLike, modules: ModulesContainer) =>
            attach(service, connections, modules, peer),
        ),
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
  const bridge = bridgeOf(service);
  const { values, startupReads } = bridge;
  connections.lifecycle.onStart(() => {
    startupReads.endStartup(injectedObjects(modules, peer));
    for (const { factory, name } of copiedVariables(modules, peer, (each) => values.variables.has(each)))
      values.variables.readers.addCopy(factory, name);
    for (const { instance } of providersOf(modules))
      if (instance instanceof peer.ConfigService) adoptService(instance, bridge);
  });
  connections.lifecycle.onClosed(() => closeBridge(service));
  // Live variables reach a service however it is provided.
  connections.values = new LiveValues(false, values.variables);
  // The plain import of ConfigModule above only adds an alias. ConfigModule.forRoot and forFeature
  // have a provider of their own, so its presence shows that the application uses ConfigService.
  if (!providersOf(modules).some(({ token, isAlias }) => token === peer.ConfigService && !isAlias))
    return false;
  connections.values = values;
  connections.configs.applicationValue = (path) => bridge.classFallback(path);
  return true;
}
