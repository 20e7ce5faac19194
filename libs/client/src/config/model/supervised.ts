import {
  type ConfigTree,
  renderVariables,
  supervisedVariable,
  type VariableOptions,
  variableNaming,
} from '@conclave/config-model';

/** The variables that `conclave run --vars-file` has set for this process. Only a restart changes them. */
export interface Supervised {
  readonly env: string;
  /** As `app/namespace`. */
  readonly namespaces: readonly string[];
  readonly covers: (path: string) => boolean;
  readonly variableOf: (path: string) => string;
  readonly permits: (variable: string) => boolean;
  /** True if the process has every variable that these values give. */
  readonly isSource: (tree: ConfigTree) => boolean;
}

/** Undefined outside of such a command. */
export function supervisedIn(
  environment: Readonly<Record<string, string | undefined>>,
): Supervised | undefined {
  const text = environment[supervisedVariable];
  if (text === undefined) return undefined;
  try {
    const { env, namespaces, variables } = JSON.parse(text) as Supervised & {
      readonly variables: VariableOptions;
    };
    const { nameOf, permits } = variableNaming(variables);
    return {
      env,
      namespaces: [...namespaces],
      permits,
      variableOf: nameOf,
      covers: (path) => permits(nameOf(path)),
      isSource: (tree) => isSource(tree, variables, environment),
    };
  } catch {
    return undefined;
  }
}

function isSource(
  tree: ConfigTree,
  variables: VariableOptions,
  environment: Readonly<Record<string, string | undefined>>,
): boolean {
  try {
    const rendered = [...renderVariables(tree, variables)];
    return rendered.length > 0 && rendered.every(([name, text]) => environment[name] === text);
  } catch {
    return false;
  }
}
