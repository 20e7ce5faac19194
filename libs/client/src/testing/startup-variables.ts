import { type ConfigValue, sameValue } from '@conclave/config-model';
import { type Host, nodeHost } from '../base/host.js';
import { namespaceName } from '../config/model/config-options.js';
import { variableSourceOf } from '../live-variables.js';

interface ReaderOptions {
  readonly liveVariables?: readonly string[] | undefined;
  /** Of the Nest module. */
  readonly configService?: { readonly namespaces?: readonly string[] } | false;
  readonly onWarning?: Host['warn'] | undefined;
}

type Values = ReadonlyMap<string, ConfigValue>;

/** Receives the values of a published namespace, which is named `app/namespace`. */
export type PublishListener = (name: string, before: Values, after: Values) => void;

/** Warns when a test changes a variable that the deployed application would read only at its start. */
export function warnOfStartupVariables(
  { liveVariables = [], configService, onWarning = nodeHost.warn }: ReaderOptions,
  identity: { readonly app: string; readonly env: string },
): PublishListener {
  const { namespaces, variableOf } = variableSourceOf(identity, undefined);
  const followed = configService === false ? [] : (configService?.namespaces ?? []);
  return (name, before, after) => {
    if (!namespaces.includes(name) || followed.some((each) => namespaceName(identity, each) === name)) return;
    const changed = [...new Set([...before.keys(), ...after.keys()])]
      .filter((path) => !sameValue(before.get(path) ?? null, after.get(path) ?? null))
      .map(variableOf)
      .filter((variable) => !liveVariables.includes(variable));
    if (changed.length === 0) return;
    // Nest's testing module hides warnings in the log, so the default is a warning of the process.
    onWarning({
      code: 'restart-needed',
      message: `this test has changed ${changed.join(', ')}, which an application under the preload or conclave run gets only after a restart; add each to liveVariables, or publish it before the application starts, as the config of TestConclaveModule does`,
    });
  };
}
