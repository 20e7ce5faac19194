import { type ValueProvider } from '@nestjs/common';
import { type DiscoveryService, type ModulesContainer } from '@nestjs/core';
import { type ConfigClassRef, definitionOf } from '../../config/model/config-class.js';
import { registrationToken } from '../../config/model/registration-token.js';
import { type ConclaveModuleOptions } from './options.js';
import { defaultConnection } from './tokens.js';

export type ProviderWrapper = ReturnType<DiscoveryService['getProviders']>[number];

/** What one call of `forRoot` or `forFeature` has declared for a connection. */
interface Registration {
  readonly name: string;
  readonly classes?: readonly ConfigClassRef<object>[];
  readonly options?: ConclaveModuleOptions | undefined;
}

/**
 * A value provider can be read before Nest has created anything. Its value is a function, because Nest 10
 * serializes the description of a module.
 */
export function registrationProvider(registration: Registration): ValueProvider<() => Registration> {
  return { provide: registrationToken, useValue: () => registration };
}

export function providersOf(modules: ModulesContainer): readonly ProviderWrapper[] {
  return [...modules.values()].flatMap(({ providers }) => [...providers.values()]);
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

function registrationsOf(modules: ModulesContainer, name: string): readonly Registration[] {
  return providersOf(modules)
    .filter((wrapper) => wrapper.token === registrationToken)
    .map(({ instance }) => (instance as () => Registration)())
    .filter((registration) => registration.name === name);
}
