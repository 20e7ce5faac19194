import { ModuleRef, type ModulesContainer } from '@nestjs/core';

type NestModule = NonNullable<ReturnType<ModulesContainer['get']>>;

/**
 * The module that a lazy load has returned and its imports, without those of the start. A module whose load has failed
 * stays in the container, and must not fail the load of another one.
 */
export function lazyModulesOf(
  loaded: ModuleRef,
  modules: ModulesContainer,
  startupModules: ReadonlySet<unknown>,
): readonly NestModule[] {
  const lazy = new Set(modules.values().filter((module) => !startupModules.has(module)));
  const reached = new Set(
    lazy.values().filter(({ providers }) => providers.get(ModuleRef)?.instance === loaded),
  );
  for (const { imports } of reached) for (const module of lazy.intersection(imports)) reached.add(module);
  return [...reached];
}
