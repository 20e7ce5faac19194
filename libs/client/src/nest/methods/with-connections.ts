import { settledWithin } from '../../base/cancellation.js';
import { InvalidArgumentError } from '../../base/errors.js';
import { checkPrivateParts, missingMembers } from '../../base/private-parts.js';
import { nextTurn, nodeRuntime } from '../../base/runtime.js';
import { boundConnections, connectionsOf, wrappersOfApplication } from '../module/application-registry.js';
import { type Connections } from '../module/connections.js';
import { instancesOf, type ProviderWrapper } from '../module/registrations.js';
import { defaultConnection, getStartedToken } from '../module/tokens.js';
import { withJobSignals } from './job-signals.js';
import { type MethodCall, type MethodSite } from './wrapped-method.js';

/** Ends a circular wait that the container does not show, such as one through `ModuleRef.get`. */
const clientWaitMs = 120_000;

/**
 * Passes a decorator the application of each call. A call during the creation of the providers waits for the client of
 * its connection, but never for a hook. A call of a known instance begins synchronously.
 */
export function withConnections(
  connection: string | undefined,
  around: (call: MethodCall, connections: Connections, site: MethodSite) => Promise<unknown>,
): (call: MethodCall, site: MethodSite) => Promise<unknown> {
  const name = connection ?? defaultConnection;
  return (call, site) => {
    const run = (connections: Connections): Promise<unknown> =>
      around(withJobSignals(call, connections, site), connections, site);
    const known = boundConnections(call.instance);
    return known?.has(name) === true ? run(known) : connected(call.instance, name, site.title).then(run);
  };
}

async function connected(instance: object, name: string, title: string): Promise<Connections> {
  // Within this turn, Nest stores an instance whose constructor is calling, and creates the SDK's core providers.
  await nextTurn();
  const connections = connectionsOf(instance);
  if (connections.has(name)) return connections;
  const clients = wrappersOfApplication(connections).filter(({ token }) => token === getStartedToken(name));
  // The decorator reports an unknown connection when it requests the client.
  if (clients.length === 0) return connections;
  const remedy = 'make the call in onModuleInit, or build the options without it';
  if (withDependencies(clients).some((wrapper) => instancesOf(wrapper).includes(instance)))
    throw new InvalidArgumentError(
      `${title} needs the connection '${name}', but the options of ConclaveModule.forRootAsync depend on its class: ${remedy}`,
    );
  await settledWithin(nodeRuntime.clock, clientWaitMs, connections.lifecycle.clientCreated(name));
  if (connections.has(name)) return connections;
  throw new InvalidArgumentError(
    `${title} has waited ${clientWaitMs / 1_000} s for the options of the connection '${name}'. If ConclaveModule.forRootAsync awaits this call, ${remedy}`,
  );
}

function withDependencies(wrappers: readonly ProviderWrapper[]): readonly ProviderWrapper[] {
  const missing = missingMembers(wrappers[0], 'getPropertiesMetadata', 'getCtorMetadata');
  const consequence = `a call from the options of ConclaveModule.forRootAsync fails only after ${clientWaitMs / 1_000} s`;
  if (!checkPrivateParts('@nestjs/core', missing, consequence)) return wrappers;
  const all = new Set(wrappers);
  for (const each of all) {
    const properties = each.getPropertiesMetadata()?.map(({ wrapper }) => wrapper) ?? [];
    // The list of parameters has gaps for optional dependencies.
    for (const dependency of [...Object.values(each.getCtorMetadata() ?? []), ...properties])
      all.add(dependency);
  }
  return [...all];
}
