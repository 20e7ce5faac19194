import { type ConfigClassRef } from '../../config/model/config-class.js';

/** The name of a connection without a name. */
export const defaultConnection = 'default';

/** Returns the injection token of a connection's ConclaveClient. All copies of the package use the same symbol. */
export function getConclaveToken(name: string = defaultConnection): symbol {
  return token('client', name);
}

/** Returns the injection token of the DistributedMutex with this name. */
export function getLockToken(lock: string, name: string = defaultConnection): symbol {
  return token('lock', name, lock);
}

/** Returns the injection token of the Election with this name. */
export function getElectionToken(election: string, name: string = defaultConnection): symbol {
  return token('election', name, election);
}

/** Returns the injection token of the Resource with this name. */
export function getResourceToken(resource: string, name: string = defaultConnection): symbol {
  return token('resource', name, resource);
}

/** Returns the injection token of a config class's ConfigRef. */
export function getConfigToken(
  configClass: ConfigClassRef<object>,
  name: string = defaultConnection,
): symbol {
  return token('config', name, classId(configClass));
}

/** The token of the config object whose properties always read the newest value. */
export function getConfigProxyToken(
  configClass: ConfigClassRef<object>,
  name: string = defaultConnection,
): symbol {
  return token('config-proxy', name, classId(configClass));
}

/** The token of the complete options of a connection. */
export function getOptionsToken(name: string = defaultConnection): symbol {
  return token('options', name);
}

/**
 * The token under which the SDK itself finds the client of a connection. It is visible everywhere, whether
 * the connection is global or not.
 */
export function getStartedToken(name: string = defaultConnection): symbol {
  return token('started', name);
}

/** The name of the connection; undefined for any other token. */
export function connectionOfStartedToken(candidate: unknown): string | undefined {
  const prefix = getStartedToken('').description!;
  const key = typeof candidate === 'symbol' ? Symbol.keyFor(candidate) : undefined;
  return key?.startsWith(prefix) === true ? decodeURIComponent(key.slice(prefix.length)) : undefined;
}

function token(...parts: readonly string[]): symbol {
  return Symbol.for(`@conclave/client/nest/${parts.map(encodeURIComponent).join('/')}`);
}

interface ClassIds {
  readonly ids: WeakMap<object, string>;
  next: number;
}

/**
 * The id of a config class. Two classes may have the same name, so each gets a number when it is first used.
 */
function classId(configClass: ConfigClassRef<object>): string {
  const key = Symbol.for('@conclave/client/nest/config-class-ids');
  const holder = globalThis as unknown as Record<symbol, ClassIds | undefined>;
  const registry = (holder[key] ??= { ids: new WeakMap(), next: 1 });
  let id = registry.ids.get(configClass);
  if (id === undefined) {
    id = `${configClass.name}#${registry.next}`;
    registry.next += 1;
    registry.ids.set(configClass, id);
  }
  return id;
}
