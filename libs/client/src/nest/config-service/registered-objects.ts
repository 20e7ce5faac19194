// Gives the objects of `registerAs` their released values. Nest creates such an object long before a release has arrived,
// and ConfigModule needs it to build the service that the connection waits for. So each provider is split in two: the
// application's factory under another token, and under its KEY a provider that waits for the release.
import { type InjectionToken } from '@nestjs/common';
import { type ModulesContainer } from '@nestjs/core';
import { InstanceLoader } from '@nestjs/core/injector/instance-loader.js';
import { InvalidArgumentError } from '../../base/errors.js';
import { requirePrivateParts } from '../../base/private-parts.js';
import { refsOf } from '../config/load-refs.js';
import { Connections } from '../module/connections.js';
import { modulesOf } from '../module/nest-steps.js';
import {
  namespaceClassesOf,
  providersOf,
  type ProviderWrapper,
  requireContainerParts,
} from '../module/registrations.js';
import { connectionOfStartedToken, getOptionsToken } from '../module/tokens.js';
import { factoryNameOf, loadOf, type NestConfig, waitsForRelease } from './config-host.js';
import { type ConfigServiceBridge } from './config-service-bridge.js';
import { FollowedNamespaces } from './followed-namespaces.js';
import { injectedTokens, tokenOf, withDependencies } from './provider-graph.js';
import { type ConfigServiceLike } from './service-hooks.js';
import { bridgeOf } from './service-registry.js';

const loaderMethod = 'createInstancesOfDependencies';
const prepared = new WeakSet<ModulesContainer>();
let isWrapped = false;

/** Acts before Nest creates the providers of an application or of a lazy module, and after a test has overridden some. */
export function releaseRegisteredObjects(peer: NestConfig): void {
  const create: InstanceLoader[typeof loaderMethod] | undefined = Reflect.get(
    InstanceLoader.prototype,
    loaderMethod,
  );
  if (isWrapped || create === undefined) return;
  isWrapped = true;
  InstanceLoader.prototype[loaderMethod] = async function (this: InstanceLoader, added) {
    const modules = modulesOf(this);
    if (modules !== undefined) splitProviders(modules, (added ?? modules) as ModulesContainer, peer);
    return create.call(this, added);
  };
}

/** @throws InvalidArgumentError if Nest has created the objects without the step above. */
export function requireReleasedObjects(modules: ModulesContainer, peer: NestConfig): void {
  const isSafe = prepared.has(modules) || registeredObjectsOf(modules, peer).length === 0;
  requirePrivateParts(
    '@nestjs/core',
    isSafe ? [] : [`${loaderMethod} and container of InstanceLoader`],
    'an injected registerAs object would have no released values',
  );
}

function registeredObjectsOf(modules: ModulesContainer, peer: NestConfig): readonly ProviderWrapper[] {
  return providersOf(modules).filter(
    ({ host, token, metatype }) =>
      host?.metatype === peer.ConfigModule &&
      typeof metatype === 'function' &&
      Reflect.get(metatype, 'KEY') === token,
  );
}

function splitProviders(modules: ModulesContainer, added: ModulesContainer, peer: NestConfig): void {
  prepared.add(modules);
  const objects = registeredObjectsOf(added, peer);
  if (objects.length === 0) return;
  const providers = providersOf(modules);
  const connections = providers.flatMap(({ token }) => {
    const name = connectionOfStartedToken(token);
    return name === undefined ? [] : { token, options: getOptionsToken(name) };
  });
  if (connections.length === 0 && !providers.some((each) => loadOf(each) !== undefined)) return;
  requireContainerParts(modules);
  const keys = new Set(objects.map(({ token }): unknown => token));
  // These need the application's own values before there is a release.
  const needsOwn = ({ host, token }: ProviderWrapper): boolean =>
    (host?.metatype === peer.ConfigModule && token !== peer.ConfigService) ||
    connections.some(({ options }) => options === token);
  const started = connections.map(({ token }) => token);
  const early = withDependencies([peer.ConfigService, ...started], providers, (provider) =>
    injectedTokens(provider).filter((token) => !(keys.has(token) && needsOwn(provider))),
  );
  const split = keys.difference(early);
  for (const provider of providersOf(added).filter(needsOwn))
    provider.inject &&= provider.inject.map((each) => (split.has(tokenOf(each)) ? withOwnToken(each) : each));
  const waiting = [
    peer.ConfigService,
    ...[Connections, ...started].map((token) => ({ token, optional: true })),
  ];
  for (const { host, token, metatype } of objects) {
    const name = factoryNameOf(token, peer)!;
    const isSplit = split.has(token);
    const own = isSplit ? ownToken(token) : token;
    if (isSplit) host!.addProvider({ provide: own, inject: [], useFactory: metatype as () => object });
    if (isSplit && host!.exports.has(token)) host!.exports.add(own);
    const useFactory = async (
      value: unknown,
      service: ConfigServiceLike,
      all?: Connections,
    ): Promise<unknown> => {
      try {
        if (all !== undefined) await followClasses(all, modules);
        const bridge = bridgeOf(service);
        return isSplit ? bridge.releasedObject(name, value) : rejectReleased(name, bridge);
      } catch (error) {
        await all?.abandon();
        throw error;
      }
    };
    waitsForRelease.add(useFactory);
    const provide = isSplit ? token : Symbol(`the check of registerAs('${name}')`);
    host!.addProvider({ provide, inject: [own, ...waiting], useFactory });
  }
}

function ownToken(key: unknown): InjectionToken {
  return `${String(key)} without released values`;
}

/** A dependency can also be optional. */
function withOwnToken<T>(dependency: T): T {
  const token = ownToken(tokenOf(dependency));
  return (typeof dependency === 'object' ? { ...dependency, token } : token) as T;
}

/** ConfigService reads the namespace of a config class once that class has accepted a release. */
async function followClasses(connections: Connections, modules: ModulesContainer): Promise<void> {
  for (const { name, client, options } of connections.all()) {
    if (options.configService === false) continue;
    const classes = namespaceClassesOf(modules, name);
    await refsOf(client, classes);
    await new FollowedNamespaces(connections.values, client, options).addClasses(classes);
  }
}

/** @throws InvalidArgumentError if the release changes an object that could not wait for it. */
function rejectReleased(name: string, bridge: ConfigServiceBridge): void {
  const paths = bridge.startupReads.releasedPathsIn(name);
  if (paths === undefined) return;
  throw new InvalidArgumentError(
    `the release sets ${paths}, but registerAs('${name}') cannot wait for it, because the options of ConclaveModule.forRootAsync depend on a provider that injects that object; inject its KEY directly into those options, or move their values to another registerAs object`,
  );
}
