import { type ProviderWrapper } from '../module/registrations.js';

/** A dependency as a factory lists it, or as `@Inject` records it. */
interface Dependency {
  readonly token?: unknown;
  readonly forwardRef?: () => unknown;
}

/** The token of an entry in `inject`. */
export function tokenOf(dependency: unknown): unknown {
  if (typeof dependency !== 'object' || dependency === null) return dependency;
  const { token, forwardRef } = dependency as Dependency;
  return forwardRef?.() ?? tokenOf(token);
}

/** The tokens that a provider injects. Nest itself finds them only while it creates the provider. */
export function injectedTokens({ inject, metatype }: ProviderWrapper): readonly unknown[] {
  if (typeof metatype !== 'function') return [];
  if (Array.isArray(inject)) return inject.map(tokenOf);
  const metadata = <T>(key: string): readonly T[] => (Reflect.getMetadata(key, metatype) ?? []) as T[];
  return [
    ...metadata('design:paramtypes'),
    ...metadata<{ readonly param: unknown }>('self:paramtypes').map(({ param }) => param),
    ...metadata<{ readonly type: unknown }>('self:properties_metadata').map(({ type }) => type),
  ].map(tokenOf);
}

/**
 * The given tokens, and all on which their providers depend. It ignores which module can see which provider, so it can
 * find too many, but misses no declared dependency.
 */
export function withDependencies(
  tokens: readonly unknown[],
  providers: readonly ProviderWrapper[],
  dependenciesOf: (provider: ProviderWrapper) => readonly unknown[],
): ReadonlySet<unknown> {
  const byToken = Map.groupBy(providers, ({ token }): unknown => token);
  const found = new Set(tokens);
  // The loop also visits the tokens that it adds.
  for (const token of found)
    for (const dependency of (byToken.get(token) ?? []).flatMap(dependenciesOf)) found.add(dependency);
  return found;
}
