import { type ConfigValue } from '@conclave/config-model';
import { type Observable } from 'rxjs';

/** The part of ConfigService of @nestjs/config that is used. */
export interface ConfigServiceLike {
  get(path: unknown, ...rest: unknown[]): unknown;
  /** Exists since version 3.1. */
  set?(path: unknown, value: unknown): void;
  readonly changes$?: Observable<ServiceChange>;
  /** The object that all injected services of one application share, with its loaded and validated values. */
  readonly internalConfig?: Readonly<Record<string, unknown>>;
}

export interface ServiceChange {
  readonly path: PropertyKey;
  readonly oldValue: unknown;
  readonly newValue: unknown;
}

/** The `get` of a service, as it is without the SDK. */
export type ReadOwn = (path: unknown, ...rest: readonly unknown[]) => ConfigValue | undefined;

export interface ServiceHooks {
  get(path: string, rest: readonly unknown[], own: ReadOwn): unknown;
  afterSet?(path: unknown): void;
  changes?(own$: Observable<ServiceChange>, own: ReadOwn): Observable<ServiceChange>;
}

export type HooksOf = (service: ConfigServiceLike) => ServiceHooks | undefined;

const originalGet = Symbol('get without the store');

export function ownReader(service: ConfigServiceLike): ReadOwn {
  return ((Reflect.get(service, originalGet) ?? Reflect.get(service, 'get')) as ReadOwn).bind(service);
}

/**
 * Routes the methods of a service through hooks. On the prototype of ConfigService, that reaches every instance and
 * subclass from its constructor on. A service without hooks behaves as before. Returns a function that restores the methods.
 */
export function intercept(target: ConfigServiceLike, hooksOf: HooksOf): () => void {
  if (originalGet in target) return () => undefined;
  const [get, set] = [Reflect.get(target, 'get'), Reflect.get(target, 'set')];
  const original = Object.create(
    Object.getPrototypeOf(target) as object,
    Object.getOwnPropertyDescriptors(target),
  ) as ConfigServiceLike;
  const methods: ConfigServiceLike = {
    get(path, ...rest) {
      const hooks = typeof path === 'string' ? hooksOf(this) : undefined;
      return hooks ? hooks.get(path as string, rest, ownReader(this)) : get.call(this, path, ...rest);
    },
    set(path, value) {
      set?.call(this, path, value);
      hooksOf(this)?.afterSet?.(path);
    },
    get changes$() {
      const own$ = Reflect.get(original, 'changes$', this)!;
      return hooksOf(this)?.changes?.(own$, ownReader(this)) ?? own$;
    },
  };
  Object.defineProperty(target, originalGet, { value: get, configurable: true });
  const replaced = Object.entries(Object.getOwnPropertyDescriptors(methods)).filter(
    ([name]) => name in target,
  );
  for (const [name, property] of replaced)
    Object.defineProperty(target, name, { ...property, enumerable: false });
  return () => {
    // Restoring would remove a wrapper that another library has added since.
    if (!replaced.every(([name, property]) => isCurrent(target, name, property))) return;
    Reflect.deleteProperty(target, originalGet);
    for (const [name] of replaced)
      Object.defineProperty(target, name, Object.getOwnPropertyDescriptor(original, name)!);
  };
}

function isCurrent(target: object, name: string, property: PropertyDescriptor): boolean {
  const current = Object.getOwnPropertyDescriptor(target, name);
  return current?.value === property.value && current?.get === property.get;
}
