import { shared } from '../module/application-registry.js';
import { instancesOf, type ProviderWrapper } from '../module/registrations.js';
import { declaredMethods, metadataOf } from './declared-methods.js';
import { titleOf } from './wrapped-method.js';

/** A decorated method of a provider or controller, in any scope. */
export interface CheckedMethod<M> {
  /** `Class.method`. */
  readonly title: string;
  /** The data that the decorator stored. */
  readonly metadata: M;
  /** The function that the class has after all its decorators. Undefined for an accessor. */
  readonly outermost: object | undefined;
  /** True in a module that is loaded after the start. */
  readonly isLazy: boolean;
}

type MethodCheck<M> = (method: CheckedMethod<M>) => void;

const checks = shared('method-checks', new Map<symbol, MethodCheck<unknown>>());

/** Checks each method that has metadata under the key. An error fails the start, or the load of a lazy module. */
export function registerMethodCheck<M>(key: symbol, check: MethodCheck<M>): void {
  if (!checks.has(key)) checks.set(key, check as MethodCheck<unknown>);
}

/** @throws InvalidArgumentError for a method that cannot work as it is declared. */
export function checkMethods(
  wrappers: readonly ProviderWrapper[],
  { isLazy }: { readonly isLazy: boolean },
): void {
  for (const prototype of prototypesOf(wrappers)) {
    for (const method of declaredMethods(prototype)) {
      const outermost = Reflect.getOwnPropertyDescriptor(method.owner, method.name)?.value as
        | object
        | undefined;
      for (const [key, check] of checks) {
        const metadata = metadataOf(key, method);
        if (metadata !== undefined)
          check({ title: titleOf(prototype, method.name), metadata, outermost, isLazy });
      }
    }
  }
}

/** The prototypes of the providers' classes, and of the instances that they already have. */
export function prototypesOf(wrappers: readonly ProviderWrapper[]): ReadonlySet<object> {
  const prototypes = wrappers.flatMap((wrapper): unknown[] => [
    wrapper.metatype?.prototype,
    ...instancesOf(wrapper).map((instance) => Reflect.getPrototypeOf(instance)),
  ]);
  return new Set(prototypes.filter((each) => typeof each === 'object' && each !== null));
}
