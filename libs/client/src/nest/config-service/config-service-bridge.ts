import { type ConfigValue, isTree, merge } from '@conclave/config-model';
import { filter, map, merge as mergeEvents, type Observable } from 'rxjs';
import { currentPreloaded } from '../../config/model/preloaded.js';
import { supervisedIn } from '../../config/model/supervised.js';
import { logger } from '../module/logger.js';
import { LiveValues } from './live-values.js';
import { StartupReads } from './startup-reads.js';

/** The part of ConfigService of @nestjs/config that is used. */
export interface ConfigServiceLike {
  get(path: unknown, ...rest: unknown[]): unknown;
  /** Exists since version 3.1. */
  set?(path: unknown, value: unknown): void;
  readonly changes$?: Observable<ServiceChange>;
}

interface ServiceChange {
  readonly path: PropertyKey;
  readonly oldValue: unknown;
  readonly newValue: unknown;
}

/** What the SDK has added to one ConfigService. */
export interface ConfigServiceBridge {
  readonly values: LiveValues;
  readonly startupReads: StartupReads;
  /** The value that a config class gets for a path that its namespace lacks. */
  readonly classFallback: (path: string) => ConfigValue | undefined;
}

const bridges = new WeakMap<ConfigServiceLike, ConfigServiceBridge>();

/**
 * Makes the application's own ConfigService read the store first. `get` and `getOrThrow` look into the current
 * release, then where they always looked, and merge objects of both member by member. `changes$` also emits
 * the changes of the store. Nothing is written into the service or into the environment of the process.
 */
export function bridgeOf(service: ConfigServiceLike): ConfigServiceBridge {
  const bridge = bridges.get(service) ?? extend(service);
  bridges.set(service, bridge);
  return bridge;
}

function extend(service: ConfigServiceLike): ConfigServiceBridge {
  const values = new LiveValues(true);
  const own = service.get.bind(service) as (path: unknown, ...rest: unknown[]) => ConfigValue | undefined;
  const startupReads = new StartupReads(values, own, (message) => logger.warn(message));
  const variables = currentPreloaded() ?? supervisedIn(process.env);
  values.variables.own = own;
  /** An imported `.env` file has only strings, also for a name that is no longer preloaded. */
  const typed = (path: string, stored: ConfigValue | undefined): ConfigValue | undefined => {
    const isVariable =
      values.variables.has(path) || (variables !== undefined && /^[A-Z][A-Z0-9_]*$/.test(path));
    if (!isVariable || typeof stored !== 'string') return stored;
    return (values.variables.typed(path, stored) as ConfigValue | undefined) ?? stored;
  };
  define(service, 'get', {
    value: (path: unknown, ...rest: unknown[]) => {
      if (typeof path !== 'string') return own(path, ...rest);
      if (values.variables.has(path)) return values.variables.get(path) ?? own(path, ...rest);
      // The application has validated and converted such a variable, and the environment may override it.
      if (variables?.permits(path) === true) return own(path, ...rest);
      const stored = values.get(path);
      startupReads.served(path, stored, rest);
      if (stored !== undefined && values.isLocal(path)) return own(path) ?? stored;
      return stored === undefined || isTree(stored) ? merge(own(path, ...rest), stored) : typed(path, stored);
    },
  });
  const set = service.set?.bind(service);
  if (set !== undefined) define(service, 'set', { value: settingWith(set, values) });
  const { changes$ } = service;
  if (changes$ !== undefined) {
    const merged$ = mergedChanges(changes$, values, (path, stored) => typed(path, stored) ?? own(path));
    define(service, 'changes$', { get: () => merged$ });
  }
  return { values, startupReads, classFallback: (path) => merge(own(path), values.loadedFallback(path)) };
}

/**
 * Sets the application's own value. Warns when the store has a value for the path, because that one takes
 * precedence.
 */
function settingWith(set: (path: unknown, value: unknown) => void, values: LiveValues) {
  return (path: unknown, value: unknown): void => {
    set(path, value);
    if (isStored(values, path)) {
      logger.warn(
        `ConfigService.set('${String(path)}') has no effect: the value in the store takes precedence`,
      );
    }
  };
}

function isStored(values: LiveValues, path: unknown): boolean {
  return typeof path === 'string' && values.get(path) !== undefined;
}

function mergedChanges(
  own$: Observable<ServiceChange>,
  values: LiveValues,
  shown: (path: string, stored: ConfigValue | undefined) => unknown,
): Observable<ServiceChange> {
  const store$ = values.changes$.pipe(
    map(({ path, oldValue, newValue }) => ({
      path,
      oldValue: shown(path, oldValue),
      newValue: shown(path, newValue),
    })),
  );
  const effective$ = own$.pipe(filter(({ path }) => !isStored(values, path)));
  return mergeEvents(effective$, store$);
}

function define(service: ConfigServiceLike, name: string, descriptor: PropertyDescriptor): void {
  Object.defineProperty(service, name, {
    configurable: true,
    ...('value' in descriptor ? { writable: true } : {}),
    ...descriptor,
  });
}
