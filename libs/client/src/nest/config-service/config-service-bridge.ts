import { type ConfigValue } from '@conclave/config-model';
import { filter, map, merge as mergeEvents, type Observable } from 'rxjs';
import { currentPreloaded } from '../../config/model/preloaded.js';
import { supervisedIn } from '../../config/model/supervised.js';
import { withOwnValue } from '../../config/values/lookup.js';
import { writableCopy } from '../../config/values/writable-copy.js';
import { logger } from '../module/logger.js';
import { LiveValues } from './live-values.js';
import { withOwnTypes } from './own-types.js';
import { type ReadOwn, type ServiceChange, type ServiceHooks } from './service-hooks.js';
import { StartupReads } from './startup-reads.js';

/** No service has a value for it, so `get` returns the caller's default. */
const absent = Symbol('absent');

/**
 * Makes the ConfigServices of one application read the store first. `get` and `getOrThrow` look into the current
 * release, then where they always looked, and merge objects of both member by member. `changes$` also emits
 * the changes of the store. Nothing is written into the environment of the process.
 */
export class ConfigServiceBridge implements ServiceHooks {
  readonly values = new LiveValues(true);
  private readonly live = this.values.variables;
  private readonly variables = currentPreloaded() ?? supervisedIn(process.env);
  readonly startupReads = new StartupReads(
    this.values,
    (path, ...rest) => this.live.own(path, ...rest),
    (message) => logger.warn(message),
  );

  /** For a service that was constructed without the application's values. It reads `process.env`, and gets strings. */
  readonly environmentHooks: ServiceHooks = {
    get: (path, rest, own) => {
      const { live } = this;
      if (own(path) !== process.env[path]) return own(path, ...rest);
      live.readers.served(path);
      if (!live.isCurrent(path)) return own(path, ...rest);
      return live.text(path) ?? asVariable(this.fallback(path, [], own)) ?? own(absent, ...rest);
    },
  };

  get(path: string, rest: readonly unknown[], own: ReadOwn): unknown {
    const value = this.live.has(path) ? this.liveVariable(path, rest, own) : this.other(path, rest, own);
    this.live.readers.served(path, value);
    return value;
  }

  afterSet(path: unknown): void {
    if (this.isStored(path))
      logger.warn(
        `ConfigService.set('${String(path)}') has no effect: the value in the store takes precedence`,
      );
  }

  changes(own$: Observable<ServiceChange>, own: ReadOwn): Observable<ServiceChange> {
    const shown = (path: string, stored: ConfigValue | undefined): unknown =>
      stored === undefined || stored === null
        ? this.fallback(path, [], own)
        : writableCopy(this.typed(path, stored));
    const store$ = this.values.changes$.pipe(
      map(({ path, oldValue, newValue }) => ({
        path,
        oldValue: shown(path, oldValue),
        newValue: shown(path, newValue),
      })),
    );
    return mergeEvents(own$.pipe(filter(({ path }) => !this.isStored(path))), store$);
  }

  /** The value that a config class gets for a path that its namespace lacks. */
  classFallback(path: string): ConfigValue | undefined {
    return withOwnValue(this.values.loadedFallback(path), () => this.fallback(path, [], this.live.own));
  }

  /**
   * The object of a `registerAs` factory with the released values. Without any, it is the same object.
   *
   * @throws InvalidArgumentError if a released value does not convert to the type of the factory's own.
   */
  releasedObject(name: string, own: unknown): unknown {
    const released = this.values.releasedAt(name);
    this.startupReads.createdObject(name, released.value);
    const merged = withOwnValue(
      { ...released, value: writableCopy(released.value) },
      () => own as ConfigValue,
    );
    return withOwnTypes(name, merged, own);
  }

  private liveVariable(name: string, rest: readonly unknown[], own: ReadOwn): unknown {
    const value = writableCopy(this.live.get(name));
    if (value !== undefined) return value;
    return this.live.isCurrent(name) ? this.fallback(name, rest, own) : own(name, ...rest);
  }

  private other(path: string, rest: readonly unknown[], own: ReadOwn): unknown {
    if (this.isOwnVariable(path)) return own(path, ...rest);
    const { value: stored, isInList, isLocal } = this.values.releasedAt(path);
    this.startupReads.served(path, stored, rest);
    if (stored === undefined) return own(isInList ? absent : path, ...rest);
    if (!isInList && isLocal) return own(path) ?? stored;
    // The caller's default is for a missing value, and adds no members to a released object.
    return withOwnValue({ value: writableCopy(this.typed(path, stored)), isInList }, () => own(path));
  }

  /** The application's own value, unless that came from the release with which the process started. */
  private fallback(path: string, rest: readonly unknown[], own: ReadOwn): ConfigValue | undefined {
    const removed = this.live.withoutRelease(path);
    if (removed === undefined) return own(path, ...rest);
    return removed.value === undefined ? own(absent, ...rest) : (writableCopy(removed.value) as ConfigValue);
  }

  /** An imported `.env` file has only strings, also for a name that is no longer preloaded. */
  private typed(path: string, stored: ConfigValue | undefined): ConfigValue | undefined {
    const isVariable =
      this.live.has(path) || (this.variables !== undefined && /^[A-Z][A-Z0-9_]*$/.test(path));
    if (!isVariable || typeof stored !== 'string') return stored;
    const value = this.live.typed(path, stored) as ConfigValue | undefined;
    return value === undefined ? stored : value;
  }

  /** The application has validated and converted such a variable, and the environment may override it. */
  private isOwnVariable(path: string): boolean {
    return !this.live.has(path) && this.variables?.permits(path) === true;
  }

  private isStored(path: unknown): boolean {
    return typeof path === 'string' && !this.isOwnVariable(path) && this.values.get(path) !== undefined;
  }
}

/** ConfigModule assigns only these defaults of a schema to `process.env`. */
function asVariable(value: unknown): string | undefined {
  return ['string', 'number', 'boolean'].includes(typeof value) ? String(value) : undefined;
}
