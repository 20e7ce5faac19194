import { type ConfigValue, mergeNamespaces } from '@conclave/config-model';
import { type ModulesContainer } from '@nestjs/core';
import { firstValueFrom, Subscription } from 'rxjs';
import { ConfigUnavailableError } from '../../base/errors.js';
import { type ConclaveClient } from '../../client.js';
import { definitionOf } from '../../config/model/config-class.js';
import { internal } from '../../config/model/config-options.js';
import { namesOf } from '../../base/unknown-options.js';
import { refsOf } from '../config/load-refs.js';
import { type ConclaveModuleOptions } from '../module/options.js';
import { withProcessOptions } from '../module/process-options.js';
import {
  fixedOptionsOf,
  namespaceClassesOf,
  type ProviderWrapper,
  replacementOf,
} from '../module/registrations.js';
import { clientOf, withUrlIdentity } from '../module/started-client.js';
import { installedNestConfig, loadOf, registerLoad, requireLoadStep } from './config-host.js';
import { type ConfigServiceBridge } from './config-service-bridge.js';
import { LiveLayer, readDocuments } from './live-layer.js';
import { releaseRegisteredObjects } from './registered-objects.js';
import { checkOptions, moduleNames } from '../module/option-checks.js';

export interface ConfigCenterLoaderOptions extends Omit<ConclaveModuleOptions, 'isGlobal' | 'configService'> {
  /**
   * Namespaces of the app, or `app/namespace` for public ones. If several have the same path, the first one
   * takes precedence; objects are merged member by member.
   */
  readonly namespaces: readonly string[];
}

/** All options of the module are valid, because applications pass one object to both. */
const optionNames = namesOf<ConfigCenterLoaderOptions & ConclaveModuleOptions>()({
  ...moduleNames,
  namespaces: true,
});

/**
 * Makes `ConfigService` wait for released values: `ConfigModule.forRoot({ load: [configCenterLoader({ … })] })`.
 * Constructors and factories then read the release that the application's config classes accept. A connection of
 * `ConclaveModule` for the same app and environment keeps these values live.
 *
 * Called in any other way, the returned function resolves with the newest values, which no class has validated.
 *
 * @throws ConfigInvalidError, ConfigUnavailableError, InvalidArgumentError (startup fails).
 */
export function configCenterLoader(
  options: ConfigCenterLoaderOptions,
): () => Promise<Record<string, unknown>> {
  checkOptions('configCenterLoader()', options, optionNames);
  // Nest calls a factory as a method of its provider.
  async function factory(this: ProviderWrapper | undefined): Promise<Record<string, unknown>> {
    // ConfigModule would copy the values over the application's own, where no release could remove them.
    if (this?.metatype === factory && loadOf(this) !== undefined) {
      requireLoadStep();
      return {};
    }
    const tree = mergeNamespaces((await loadLayers(options)).map((layer) => layer.tree));
    // ConfigModule copies only enumerable members. The objects that flat names stand for are not enumerable
    // in the tree, so they are copied here.
    return Object.fromEntries(Object.getOwnPropertyNames(tree).map((name) => [name, tree[name]]));
  }
  registerLoad(factory, (bridge, modules) => loadValidated(options, bridge, modules));
  const peer = installedNestConfig();
  if (peer !== undefined) releaseRegisteredObjects(peer);
  return factory as () => Promise<Record<string, unknown>>;
}

/** Nothing can read the service yet, so it may hold the layers before they are validated. */
async function loadValidated(
  options: ConfigCenterLoaderOptions,
  bridge: ConfigServiceBridge,
  modules: ModulesContainer,
): Promise<void> {
  const moduleValues = (path: string): ConfigValue | undefined => bridge.classFallback(path);
  const given = { moduleValues, ...options };
  // A loader with a factory has a test's store already.
  const replaced = options.clientFactory ? undefined : await replacementOf(modules, options.name)?.(given);
  await loadLayers({ ...(replaced ?? given), namespaces: options.namespaces }, async (client, layers) => {
    bridge.values.addLoaded(layers);
    const classes = namespaceClassesOf(modules, options.name).filter((configClass) => {
      const definition = definitionOf(configClass);
      const layer = layers.find((each) => each.matches(client, definition.namespace ?? ''));
      layer?.addClass(definition);
      return layer !== undefined;
    });
    try {
      await refsOf(client, classes);
    } catch (error) {
      // With other sources, the connection can still accept the release. If it does not, it fails the start itself.
      if (hasSameSources(options, fixedOptionsOf(modules, options.name))) throw error;
    }
  });
}

function hasSameSources(
  loader: ConclaveModuleOptions,
  connection: ConclaveModuleOptions | undefined,
): boolean {
  const sources = ['app', 'env', 'overrideFile', 'environment', 'moduleValues'] as const;
  return connection !== undefined && sources.every((option) => loader[option] === connection[option]);
}

/** The connection's options can depend on these values, so this needs a client of its own. Both use one cache. */
async function loadLayers(
  { namespaces, ...connection }: ConfigCenterLoaderOptions,
  validate?: (client: ConclaveClient, layers: readonly LiveLayer[]) => Promise<void>,
): Promise<readonly LiveLayer[]> {
  // This client must not report, because the application's own client does.
  const all = withProcessOptions(withUrlIdentity({ ...connection, report: false }), 'loader');
  const client = clientOf({ ...all, [internal]: { ...all[internal], role: 'loader' } });
  const reading = new Subscription();
  try {
    const layers = namespaces.map((namespace) => new LiveLayer(client, namespace, all));
    for (const namespace of namespaces) reading.add(readDocuments(client, namespace));
    await firstValueFrom(client.config.snapshot$());
    const statuses = await firstValueFrom(client.config.status$);
    const missing = layers.find(({ view }) => view === undefined)?.namespace;
    if (missing !== undefined) {
      const why = statuses.get(missing)?.error ?? 'the store was not reached, and the cache does not have it';
      throw new ConfigUnavailableError(`the configuration '${missing}' cannot be loaded: ${why}`);
    }
    await validate?.(client, layers);
    return layers;
  } finally {
    reading.unsubscribe();
    await client.close();
  }
}
