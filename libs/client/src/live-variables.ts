import { formatRef, variableNaming } from '@conclave/config-model';
import { InvalidArgumentError } from './base/errors.js';
import { type Host } from './base/host.js';
import { internal, type InternalConfigOptions } from './config/model/config-options.js';
import { currentPreloaded } from './config/model/preloaded.js';
import { supervisedIn } from './config/model/supervised.js';
import { type LiveSource, type VariableSource } from './config/model/variable-source.js';
import { envFileValues, filesIn } from './process/application-files.js';
import { variablesFromFiles } from './process/env-files.js';
import { sharedInstanceIn } from './process/instance-channel.js';
import { defaultNamespace, planOf, type ProcessPlan } from './process/process-plan.js';
import { urlOf } from './process/process-url.js';

/** Neither `--env-file` nor the schema's defaults, which ConfigModule adds later, take precedence over a release. */
const initial = new Set(Object.keys(process.env)).difference(
  new Set(Object.keys(variablesFromFiles(process))),
);

/**
 * Completes the options of a client, so that its `liveVariables` follow releases.
 *
 * @throws InvalidArgumentError
 */
export function withLiveVariables(config: InternalConfigOptions, warn: Host['warn']): InternalConfigOptions {
  const source = liveSourceOf(config);
  if (source === undefined) return config;
  const { names, namespaces, variableOf, permits, isOverridden, isLive } = source;
  const unknown = names.filter((name) => !permits(name));
  // The application's own client follows that of a loader, and would repeat the warning.
  if (unknown.length > 0 && config[internal]?.role !== 'loader')
    warn({
      code: 'variable-not-permitted',
      message: `liveVariables has ${unknown.join(', ')}, which no release may set; correct the name, or list it in .env.example or CONCLAVE_URL`,
    });
  const { environment = process.env } = config;
  const localValue = (name: string, path: string): string | undefined =>
    namespaces.includes(name) && isLive(path) && isOverridden(variableOf(path))
      ? environment[variableOf(path)]
      : undefined;
  return { ...config, [internal]: { localValue, liveSource: source, ...config[internal] } };
}

/** Undefined without live variables. @throws InvalidArgumentError */
export function liveSourceOf(config: InternalConfigOptions): LiveSource | undefined {
  const { liveVariables: names = [], app, env = 'dev' } = config;
  const given: unknown = names;
  if (!Array.isArray(given) || !given.every(isVariableName))
    throw new InvalidArgumentError(
      "liveVariables: must be a list of variable names, such as ['MAINTENANCE']",
    );
  if (names.length === 0) return undefined;
  const plan = config[internal]?.usesUrl === true ? preloadPlanOf(config) : undefined;
  const source = variableSourceOf({ app, env }, plan);
  return { ...source, names, isLive: (path) => names.includes(source.variableOf(path)) };
}

function isVariableName(name: unknown): boolean {
  return typeof name === 'string' && /^[A-Za-z_]\w*$/.test(name);
}

/** Undefined when the preload could not start. A client itself does not need the permitted names. */
export function preloadPlanOf({
  app,
  env,
}: Partial<Pick<ProcessPlan, 'app' | 'env'>>): ProcessPlan | undefined {
  try {
    return planOf('preload', { url: urlOf(process.env), given: { app, env }, read: filesIn('.') });
  } catch {
    return undefined;
  }
}

/** @param plan applies if neither the preload nor `conclave run` has set the variables. Undefined without a URL. */
export function variableSourceOf(
  { app, env }: Pick<ProcessPlan, 'app' | 'env'>,
  plan: ProcessPlan | undefined,
): VariableSource {
  const preloaded = currentPreloaded();
  if (preloaded?.app === app && preloaded.env === env)
    return {
      namespaces: preloaded.namespaces,
      variableOf: (path) => preloaded.variableOf(path),
      permits: (variable) => preloaded.permits(variable),
      isOverridden: (variable) => preloaded.isOverridden(variable),
    };
  const supervised = supervisedIn(process.env);
  if (supervised?.env === env) return { ...supervised, isOverridden: () => false };
  const { nameOf, permits } = variableNaming(plan?.variables ?? { keepsNames: true });
  // The application may have loaded `.env` before the SDK.
  const lines = plan && envFileValues(filesIn('.'));
  // Without a vars file, only this shows that `conclave run` has set the variables.
  const wrapper = sharedInstanceIn(process.env);
  const canOverride = lines !== undefined && !(wrapper?.app === app && wrapper.env === env);
  return {
    namespaces: plan?.namespaces ?? [formatRef({ app, namespace: defaultNamespace })],
    variableOf: nameOf,
    permits,
    isOverridden: (variable) =>
      canOverride && initial.has(variable) && process.env[variable] !== lines[variable],
  };
}
