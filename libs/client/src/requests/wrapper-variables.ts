import { variableNaming } from '@conclave/config-model';
import { type ConfigValues } from '../base/request-source.js';
import { sharedInstanceIn } from '../process/instance-channel.js';
import { type Environment } from '../process/marks.js';

/** The variables that `conclave run` may set from a release. A command has those values without reading a document. */
export function wrapperVariables(environment: Readonly<Environment>): ConfigValues {
  const options = sharedInstanceIn(environment)?.restartRules.variables;
  if (options === undefined) return new Map();
  const { permits } = variableNaming(options);
  return new Map(Object.entries(environment).filter(([name]) => permits(name)));
}
