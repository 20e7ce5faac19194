import { Global, Module, type Type } from '@nestjs/common';
import { ModulesContainer } from '@nestjs/core';
import { currentPreloaded } from '../../config/model/preloaded.js';
import { Connections } from '../module/connections.js';
import { oncePerApplication } from '../module/once-per-application.js';
import { type ConclaveModuleOptions } from '../module/options.js';
import { providersOf } from '../module/registrations.js';
import {
  extendNestConfig,
  injectedObjects,
  installedNestConfig,
  interceptServices,
  loadOf,
  type NestConfig,
  ownValuesLoaded,
  releaseServices,
} from './config-host.js';
import { LiveValues } from './live-values.js';
import { copiedVariables } from './load-factories.js';
import { OwnVariables } from './own-variables.js';
import { releaseRegisteredObjects, requireReleasedObjects } from './registered-objects.js';
import { observeRootCalls } from './root-calls.js';
import { type ConfigServiceLike } from './service-hooks.js';
import { adoptService, bridgeOf, closeBridge } from './service-registry.js';

/** Connections wait for this provider, because their config classes fall back to the values of ConfigService. */
export const configServiceAttached = Symbol('ConfigService reads the store');

let made: readonly Type[] | undefined;

// An application usually calls ConfigModule.forRoot before it calls anything of the SDK.
if (currentPreloaded() !== undefined) observeInstalledConfig();

function observeInstalledConfig(): void {
  try {
    const peer = installedNestConfig();
    if (peer !== undefined) observeRootCalls(peer);
  } catch {
    // A concurrent `import()` may still be loading the package. ConclaveModule loads it again, and reports other errors.
  }
}

/**
 * The modules that find the ConfigService that all ConfigModules of an application share. The list is empty when
 * @nestjs/config is not installed.
 *
 * @param options undefined if a factory returns them.
 */
export function configServiceModules(options: ConclaveModuleOptions | undefined): readonly Type[] {
  const peer = installedNestConfig();
  if (peer === undefined) return [];
  if (options?.configService !== false || hasLiveVariables(options)) extendNestConfig(peer);
  if (options?.configService !== false) releaseRegisteredObjects(peer);
  made ??= makeModules(peer);
  return made;
}

function hasLiveVariables({ liveVariables = [] }: ConclaveModuleOptions): boolean {
  return liveVariables.length > 0;
}

function makeModules(peer: NestConfig): readonly Type[] {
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
async function attach(
  service: ConfigServiceLike,
  connections: Connections,
  modules: ModulesContainer,
  peer: NestConfig,
): Promise<boolean> {
  const bridge = bridgeOf(service);
  const { values, startupReads } = bridge;
  values.variables.ownVariables = new OwnVariables(service, modules, peer);
  // The plain import of ConfigModule above adds one provider. ConfigModule.forRoot and forFeature
  // have one of their own, so a second provider shows that the application uses ConfigService.
  const isUsed = providersOf(modules).filter(({ token }) => token === peer.ConfigService).length > 1;
  let readsStore = providersOf(modules).some((wrapper) => loadOf(wrapper) !== undefined);
  connections.onConnection(({ client, options }) => {
    const followsNamespaces = isUsed && options.configService !== false;
    if (client.config.identity === undefined || !(followsNamespaces || hasLiveVariables(options))) return;
    readsStore = true;
    interceptServices(service, peer);
    if (followsNamespaces) requireReleasedObjects(modules, peer);
  });
  connections.lifecycle.onStart(() => {
    startupReads.endStartup(readsStore ? injectedObjects(modules, peer) : []);
    // The bridge stays, because a lazy module can add a connection.
    if (!readsStore) return releaseServices(service);
    for (const { factory, name } of copiedVariables(modules, peer, (each) => values.variables.has(each)))
      values.variables.readers.addCopy(factory, name);
    for (const { instance } of providersOf(modules))
      if (instance instanceof peer.ConfigService) adoptService(instance, bridge);
  });
  connections.lifecycle.onClosed(() => closeBridge(service));
  // Live variables reach a service however it is provided.
  connections.values = new LiveValues(false, values.variables);
  if (!isUsed) return false;
  connections.values = values;
  connections.configs.applicationValue = (path) => bridge.classFallback(path);
  await ownValuesLoaded(modules, peer);
  return true;
}
