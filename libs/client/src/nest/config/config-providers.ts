import { type FactoryProvider } from '@nestjs/common';
import { type ConclaveClient } from '../../client.js';
import { type ConfigClassRef } from '../../config/model/config-class.js';
import { type ConfigRef, LiveConfigRef } from '../../config/serving/config-ref.js';
import { FollowedNamespaces } from '../config-service/followed-namespaces.js';
import { type Connections } from '../module/connections.js';
import { fromClient } from '../module/from-client.js';
import { getConfigProxyToken, getConfigToken } from '../module/tokens.js';
import { configProxy } from './config-proxy.js';
import { type LoadedRefs, refsOf } from './load-refs.js';

/** The providers for config classes: their refs, and the proxies that always read the newest value. */
export function configProviders(
  configClasses: readonly ConfigClassRef<object>[],
  name: string,
): (FactoryProvider & { readonly provide: symbol })[] {
  if (configClasses.length === 0) return [];
  const loaded = Symbol(`config classes of ${configClasses.map((one) => one.name).join(', ')}`);
  const refOf = (refs: LoadedRefs, configClass: ConfigClassRef<object>): ConfigRef<object> => {
    const ref = refs.get(configClass);
    if (ref === undefined) throw new Error(`${configClass.name} was not loaded`);
    return ref;
  };
  return [
    {
      provide: loaded,
      ...fromClient(name, (client, connections) => loadRefs(configClasses, name, client, connections)),
    },
    ...configClasses.flatMap((configClass) => [
      {
        provide: getConfigToken(configClass, name),
        inject: [loaded],
        useFactory: (refs: LoadedRefs) => refOf(refs, configClass),
      },
      {
        provide: getConfigProxyToken(configClass, name),
        inject: [loaded],
        useFactory: (refs: LoadedRefs) => configProxy(configClass, refOf(refs, configClass)),
      },
    ]),
  ];
}

async function loadRefs(
  configClasses: readonly ConfigClassRef<object>[],
  name: string,
  client: ConclaveClient,
  connections: Connections,
): Promise<LoadedRefs> {
  const refs = await refsOf(client, configClasses).catch(async (error: unknown) => {
    await connections.abandon();
    throw error;
  });
  for (const [configClass, ref] of refs) {
    connections.configs.add({ name, configClass, ref });
    if (ref instanceof LiveConfigRef) recordStartupReads(ref, configClass, client, connections);
  }
  await new FollowedNamespaces(connections.values, client, connections.options(name)).addClasses(
    configClasses,
  );
  return refs;
}

/** A provider can also keep a live variable that it has read from a config class. */
function recordStartupReads(
  ref: LiveConfigRef<object>,
  configClass: ConfigClassRef<object>,
  client: ConclaveClient,
  { values: { variables }, lifecycle }: Connections,
): void {
  for (const { env } of Object.values(ref.definition.properties ?? {}))
    if (env !== undefined && variables.has(env) && env in process.env)
      variables.readers.addFixed(ref.name, env);
  if (variables.ofClass(client, configClass).length === 0) return;
  const stop = ref.observeReads((property) => {
    for (const name of variables.ofClass(client, configClass, [property])) variables.readers.served(name);
  });
  lifecycle.onUp(stop);
}
