import { type ModulesContainer } from '@nestjs/core';
import { providersOf } from '../module/registrations.js';
import { factoryNameOf, loadOf, type NestConfig, waitsForRelease } from './config-host.js';

export interface CopiedVariable {
  /** Names the factory in messages. */
  readonly factory: string;
  readonly name: string;
}

/**
 * The variables that `load` and `registerAs` factories have copied to other paths, which no release reaches.
 *
 * A factory's source shows them. Observing `process.env` would not: factories run before any provider of the SDK, and
 * many copy all of it for validation.
 */
export function copiedVariables(
  modules: ModulesContainer,
  peer: NestConfig,
  isLive: (name: string) => boolean,
): readonly CopiedVariable[] {
  return providersOf(modules).flatMap((wrapper) => {
    const { host, token, metatype } = wrapper;
    if (host?.metatype !== peer.ConfigModule || typeof metatype !== 'function') return [];
    const key = factoryNameOf(Reflect.get(metatype, 'KEY') ?? token, peer);
    if (key === undefined || loadOf(wrapper) !== undefined || waitsForRelease.has(metatype)) return [];
    const isNamed = 'KEY' in metatype;
    const factory = isNamed ? `registerAs('${key}')` : 'a load factory';
    // Under its own name, ConfigService returns the released value.
    const followed = isNamed ? [] : Object.keys((wrapper.instance as object | undefined) ?? {});
    return [...new Set(String(metatype).split(/\W+/))]
      .filter((name) => isLive(name) && !followed.includes(name))
      .map((name) => ({ factory, name }));
  });
}
