import { type ValueProvider } from '@nestjs/common';
import { type DiscoveryService, type ModulesContainer } from '@nestjs/core';
import { missingMembers, requirePrivateParts } from '../../base/private-parts.js';
import { type ConfigClassRef, definitionOf } from '../../config/model/config-class.js';
import { registrationToken } from '../../config/model/registration-token.js';
import { type ConclaveModuleOptions } from './options.js';
import { defaultConnection, getStartedToken } from './tokens.js';

export type ProviderWrapper = ReturnType<DiscoveryService['getProviders']>[number];

/** Turns the options of a connection into those of a test's store. */
export type Replacement = (options: ConclaveModuleOptions) => Promise<ConclaveModuleOptions>;

/** Marks the connection of `TestConclaveModule`, which starts only if the application has none of that name. */
export const standIn = Symbol.for('@conclave/client/nest/stand-in');

/** What one call of `forRoot` or `forFeature` has declared for a connection. */
interface Registration {
  readonly name: string;
  readonly classes?: readonly ConfigClassRef<object>[];
  readonly options?: ConclaveModuleOptions | undefined;
  readonly replacement?: Replacement;
}

/**
 * A value provider can be read before Nest has created anything. Its value is a function, because Nest 10
 * serializes the description of a module.
 */
export function registrationProvider(registration: Registration): ValueProvider<() => Registration> {
  return { provide: registrationToken, useValue: () => registration };
}

/** @throws InvalidArgumentError if Nest's modules or providers lack a member that every application needs. */
export function requireContainerParts(modules: ModulesContainer): void {
  const consequence = "the application's providers cannot be found";
  const [module] = modules.values();
  requirePrivateParts(
    '@nestjs/core',
    missingMembers(module, 'providers', 'controllers', 'injectables', 'metatype'),
    consequence,
  );
  const [wrapper] = providersOf(modules);
  const members = ['token', 'metatype', 'instance', 'host', 'isTransient', 'isDependencyTreeStatic'];
  requirePrivateParts('@nestjs/core', missingMembers(wrapper, ...members), consequence);
}

export function providersOf(modules: ModulesContainer): readonly ProviderWrapper[] {
  return [...modules.values()].flatMap(({ providers }) => [...providers.values()]);
}

/** The providers, controllers, guards and other enhancers of an application. */
export function wrappersOf(modules: ModulesContainer): readonly ProviderWrapper[] {
  return [...modules.values()].flatMap(({ providers, controllers, injectables }) => [
    ...providers.values(),
    ...controllers.values(),
    ...injectables.values(),
  ]);
}

/** The instances that belong to no request. */
export function instancesOf(wrapper: ProviderWrapper): readonly object[] {
  const created = wrapper.isTransient ? transientInstancesOf(wrapper) : [wrapper.instance as unknown];
  return created.filter((one) => typeof one === 'object' && one !== null);
}

function transientInstancesOf(wrapper: ProviderWrapper): readonly unknown[] {
  const missing = missingMembers(wrapper, 'getStaticTransientInstances');
  requirePrivateParts('@nestjs/core', missing, 'the instances of transient providers cannot be found');
  return wrapper.getStaticTransientInstances().map((host) => host?.instance as unknown);
}

/** The config classes of a connection that read a namespace, from all modules of the application. */
export function namespaceClassesOf(
  modules: ModulesContainer,
  name = defaultConnection,
): readonly ConfigClassRef<object>[] {
  const classes = new Set(registrationsOf(modules, name).flatMap(({ classes = [] }) => classes));
  return [...classes].filter((configClass) => definitionOf(configClass).namespace !== undefined);
}

/** Undefined for a connection whose options come from a factory. */
export function fixedOptionsOf(
  modules: ModulesContainer,
  name = defaultConnection,
): ConclaveModuleOptions | undefined {
  return registrationsOf(modules, name).find(({ options }) => options !== undefined)?.options;
}

export function replacementOf(modules: ModulesContainer, name = defaultConnection): Replacement | undefined {
  return registrationsOf(modules, name).find(({ replacement }) => replacement !== undefined)?.replacement;
}

export function isStandIn(options: ConclaveModuleOptions): boolean {
  return standIn in options;
}

/** True when the application has a connection of this name in addition to the stand-ins. */
export function hasSeveralConnections(modules: ModulesContainer, name: string): boolean {
  const standIns = registrationsOf(modules, name).filter(({ replacement }) => replacement !== undefined);
  return providersOf(modules).filter(({ token }) => token === getStartedToken(name)).length > standIns.length;
}

function registrationsOf(modules: ModulesContainer, name: string): readonly Registration[] {
  return providersOf(modules)
    .filter((wrapper) => wrapper.token === registrationToken)
    .map(({ instance }) => (instance as () => Registration)())
    .filter((registration) => registration.name === name);
}
