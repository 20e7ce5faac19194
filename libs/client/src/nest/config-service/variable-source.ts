import { formatRef, variableNaming } from '@conclave/config-model';
import { currentPreloaded } from '../../config/model/preloaded.js';
import { supervisedIn } from '../../config/model/supervised.js';
import { envFileValues, filesIn } from '../../process/application-files.js';
import { variablesFromFiles } from '../../process/env-files.js';
import { sharedInstanceIn } from '../../process/instance-channel.js';
import { defaultNamespace, type ProcessPlan } from '../../process/process-plan.js';

/** Neither `--env-file` nor the schema's defaults, which ConfigModule adds later, take precedence over a release. */
const initial = new Set(Object.keys(process.env)).difference(
  new Set(Object.keys(variablesFromFiles(process))),
);

/** How releases become the variables of this process. */
export interface VariableSource {
  /** As `app/namespace`. Earlier ones take precedence. */
  readonly namespaces: readonly string[];
  readonly variableOf: (path: string) => string;
  readonly permits: (variable: string) => boolean;
  /** True when the variable's own value takes precedence over the release. */
  readonly isOverridden: (variable: string) => boolean;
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
