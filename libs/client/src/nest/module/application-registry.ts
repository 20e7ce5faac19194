import { type ModulesContainer } from '@nestjs/core';
import { InvalidArgumentError } from '../../base/errors.js';
import { type Connections } from './connections.js';
import { instancesOf, type ProviderWrapper, wrappersOf } from './registrations.js';

/** All copies of the SDK in one process share this data. */
export function shared<T>(name: string, initial: T): T {
  const holder = globalThis as unknown as Record<symbol, T | undefined>;
  return (holder[Symbol.for(`@conclave/client/nest/${name}`)] ??= initial);
}

const instances = shared('instances', new WeakMap<object, Connections>());
const containers = shared('containers', new WeakMap<Connections, ModulesContainer>());
const running = shared('applications', new Set<Connections>());
/** Weak, because nothing closes an application whose creation has failed, or one that a test has only compiled. */
const open = shared('open-applications', new Set<WeakRef<Connections>>());

/** Call it while Nest creates the providers. */
export function addApplication(connections: Connections, modules: ModulesContainer): void {
  for (const each of open) if (each.deref() === undefined) open.delete(each);
  const reference = new WeakRef(connections);
  open.add(reference);
  containers.set(connections, modules);
  connections.lifecycle.onClosed(() => open.delete(reference));
}

/** Records that an application can get work, until it has closed. */
export function setRunning(connections: Connections): void {
  running.add(connections);
  connections.lifecycle.onClosed(() => running.delete(connections));
}

export function bindInstance(instance: object, connections: Connections): void {
  instances.set(instance, connections);
}

/** The connections of an instance whose application is known without a search. */
export function boundConnections(instance: object): Connections | undefined {
  return instances.get(instance);
}

export function wrappersOfApplication(connections: Connections): readonly ProviderWrapper[] {
  const modules = containers.get(connections);
  return modules === undefined ? [] : wrappersOf(modules);
}

/**
 * Returns the connections of the application that a provider instance belongs to. An instance that is in no container
 * belongs to the only running application, or to the only one that provides its class.
 *
 * @throws InvalidArgumentError when the application cannot be determined.
 */
export function connectionsOf(instance: object): Connections {
  const found = instances.get(instance) ?? search(instance);
  if (found !== undefined) return found;
  const name = instance.constructor?.name || 'this object';
  throw new InvalidArgumentError(
    running.size === 0
      ? `${name} was not created by a Nest application that imports ConclaveModule.forRoot(…): register it as a provider. ` +
          `In a test, get it from Test.createTestingModule({ imports: [TestConclaveModule.with()], providers: [${name}] })`
      : `${name} was not created by Nest, and ${running.size} applications are running: register it as a provider or controller`,
  );
}

function search(instance: object): Connections | undefined {
  const all = [...open].flatMap((each) => each.deref() ?? []);
  const onlyRunning = only([...running]);
  if (all.every((each) => each === onlyRunning)) return onlyRunning;
  const owner = all.findLast((each) =>
    wrappersOfApplication(each).some((wrapper) => instancesOf(wrapper).includes(instance)),
  );
  if (owner !== undefined) {
    bindInstance(instance, owner);
    return owner;
  }
  const providesClass = (each: Connections): boolean =>
    wrappersOfApplication(each).some(({ metatype }) => metatype === instance.constructor);
  return onlyRunning ?? only((running.size > 0 ? [...running] : all).filter(providesClass));
}

function only<T>(items: readonly T[]): T | undefined {
  return items.length === 1 ? items[0] : undefined;
}
