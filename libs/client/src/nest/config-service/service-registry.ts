import { ConfigServiceBridge } from './config-service-bridge.js';
import { type ConfigServiceLike, type ServiceHooks } from './service-hooks.js';

/** By the object that the services of an application share. Undefined for an application without the SDK. */
const bridges = new WeakMap<object, ConfigServiceBridge | undefined>();
/** Providers that were constructed without that object. */
const adopted = new WeakMap<object, ConfigServiceBridge>();
/** Oldest first. Weak, because Nest calls no hook after a failed start. */
let open: readonly WeakRef<ConfigServiceBridge>[] = [];

/** A service from `new ConfigService()` belongs to no application, so it follows the newest one. */
export function hooksOf(service: ConfigServiceLike): ServiceHooks | undefined {
  const key = keyOf(service);
  if (bridges.has(key)) return bridges.get(key);
  return (adopted.get(service) ?? open.findLast((each) => each.deref())?.deref())?.environmentHooks;
}

/** Call it before any service exists, so that the first constructor's reads are recorded. */
export function openBridge(shared: object): ConfigServiceBridge {
  const bridge = new ConfigServiceBridge();
  bridges.set(shared, bridge);
  open = [...open.filter((each) => each.deref() !== undefined), new WeakRef(bridge)];
  return bridge;
}

/** @param service the one that ConfigModule provides, or a test's replacement. */
export function bridgeOf(service: ConfigServiceLike): ConfigServiceBridge {
  const bridge = bridges.get(keyOf(service)) ?? openBridge(keyOf(service));
  bridge.values.variables.useService(service);
  return bridge;
}

export function adoptService(service: object, bridge: ConfigServiceBridge): void {
  adopted.set(service, bridge);
}

/** Services that belong to no application stop following this service's. */
export function closeBridge(service: ConfigServiceLike): void {
  open = open.filter((each) => each.deref() !== bridges.get(keyOf(service)));
}

/** For an application that does not use the SDK. */
export function removeBridge(service: ConfigServiceLike): void {
  closeBridge(service);
  bridges.set(keyOf(service), undefined);
}

function keyOf(service: ConfigServiceLike): object {
  return service.internalConfig ?? service;
}
