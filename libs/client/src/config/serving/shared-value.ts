import { plainPath } from '@conclave/config-model';
import { type ConfigClassDefinition } from '../model/config-class.js';
import { type DocumentView } from '../model/document-view.js';
import { currentPreloaded } from '../model/preloaded.js';
import { inputsOf, viewOf } from '../receiving/effective-document.js';
import { evaluateClass, type ValueFallbacks } from './class-values.js';
import { isTouched } from './environment-layer.js';
import { differs, pathsOf, withValuesOf } from './startup-values.js';

/** Everything from which a config class has its current value. */
export interface ClassInputs<C extends object> {
  readonly definition: ConfigClassDefinition<C>;
  readonly view: DocumentView;
  /** The view with the startup values of restart-only paths. */
  readonly effective: DocumentView;
  readonly fallbacks: ValueFallbacks;
}

/**
 * The value of a class without this instance's variables, override file and pinned document. A local value remains
 * only if the class requires it and the release has none, such as a password from the environment.
 *
 * @param moduleValues whether the application's own configuration counts as part of the build.
 * @returns undefined when a local value hides an invalid release.
 */
export function sharedValue<C extends object>(
  inputs: ClassInputs<C>,
  isValid: (value: C) => boolean,
  moduleValues: 'shared' | 'local',
): C | undefined {
  const { definition, view, effective } = inputs;
  const released = releasedView(view);
  if (released === undefined) return undefined;
  const overridden = pathsOf([view, released]).filter((path) => differs(path, released, view));
  const without = (paths: readonly string[]): C | undefined => {
    const restored = overridden.filter((path) => paths.includes(path));
    const document = withValuesOf(new Map(restored.map((path) => [path, released])), effective);
    const result = evaluateClass(definition, document, fallbacksWithout(paths, inputs, moduleValues));
    return 'violations' in result || !isValid(result.value) ? undefined : result.value;
  };
  const declared = Object.entries(definition.properties ?? {}).map(([name, { path = name }]) => path);
  const paths = [...new Set([...overridden, ...declared])];
  const value = without(paths);
  if (value !== undefined) return value;
  const releasedPaths = [...released.values.keys()].map(plainPath);
  const removed = paths.filter((path) => isTouched(releasedPaths, path));
  for (const path of paths) if (without([...removed, path]) !== undefined) removed.push(path);
  return without(removed);
}

function releasedView(view: DocumentView): DocumentView | undefined {
  const layers = inputsOf(view);
  // A view of plain keys has no local layers.
  if (layers === undefined) return view;
  return viewOf({ ...layers, pinned: undefined, override: undefined, localValue: undefined });
}

function fallbacksWithout<C extends object>(
  paths: readonly string[],
  { definition, fallbacks }: ClassInputs<C>,
  moduleValues: 'shared' | 'local',
): ValueFallbacks {
  const isLocal = (variable: string): boolean =>
    fallbacks.environment[variable] !== undefined && !isPreloaded(variable);
  const environment = { ...fallbacks.environment };
  for (const [name, { path = name, env }] of Object.entries(definition.properties ?? {}))
    if (env !== undefined && paths.includes(path) && isLocal(env)) environment[env] = undefined;
  return {
    environment,
    // ConfigService returns the variable that has the name of a path.
    moduleValue: (path, namespace) =>
      paths.includes(path) && (isLocal(path) || (moduleValues === 'local' && !isPreloaded(path)))
        ? undefined
        : fallbacks.moduleValue(path, namespace),
  };
}

/** True when the preload has set the variable from a release. */
function isPreloaded(variable: string): boolean {
  const preloaded = currentPreloaded();
  if (preloaded === undefined || preloaded.isOverridden(variable)) return false;
  const paths = pathsOf(preloaded.namespaces.map((name) => preloaded.startupView(name)));
  return paths.some((path) => preloaded.variableOf(path) === variable);
}
