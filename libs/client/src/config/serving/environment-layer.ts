import { type ConfigValue, overlay, plainPath, unflatten } from '@conclave/config-model';
import { type ConfigClassDefinition } from '../model/config-class.js';
import { type DocumentView } from '../model/document-view.js';
import { overriddenItemsOf } from '../receiving/item-overrides.js';
import { withWholeLists } from '../values/list-items.js';

/** The part of a document that the environment is merged into. */
export type DocumentValues = Pick<DocumentView, 'format' | 'values' | 'tree'>;

/**
 * Merges environment variables over the document. Only variables that config classes name count, and only
 * where the override file has no value.
 */
export function withEnvironment(
  view: DocumentView,
  definitions: Iterable<Pick<ConfigClassDefinition<object>, 'properties'>>,
  environment: Readonly<Record<string, string | undefined>>,
): DocumentValues {
  const values = environmentValues(view, definitions, environment);
  if (values.size === 0) return view;
  const { format } = view;
  if (format === 'text') return { format, values: new Map([...view.values, ...values]), tree: {} };
  const leaves = withWholeLists(view.values, values);
  const merged = overlay([
    { document: view, origin: undefined },
    { document: { format, values: leaves, tree: unflatten(leaves) }, origin: undefined },
  ]);
  // A property gets its variable even if the list is too short to have that item.
  const items = [...values].filter(([path]) => !leaves.has(path));
  return items.length === 0 ? merged : { ...merged, values: new Map([...merged.values, ...items]) };
}

/** The values of environment variables by path. */
export function environmentValues(
  view: DocumentView,
  definitions: Iterable<Pick<ConfigClassDefinition<object>, 'properties'>>,
  environment: Readonly<Record<string, string | undefined>>,
): ReadonlyMap<string, ConfigValue> {
  const said = new Map<string, ConfigValue>();
  for (const { properties = {} } of definitions) {
    for (const [property, { env, path = property }] of Object.entries(properties)) {
      const value = env === undefined ? undefined : environment[env];
      if (value !== undefined) said.set(path, value);
    }
  }
  if (said.size === 0) return said;
  const overridden = overriddenPaths(view);
  return new Map([...said].filter(([path]) => !isTouched(overridden, path)));
}

/** The paths that the override file sets, without escape characters. */
export function overriddenPaths(view: DocumentView): readonly string[] {
  return [...view.origins]
    .filter(([, { source }]) => source === 'override')
    .flatMap(([path, origin]) => overriddenItemsOf(origin) ?? path)
    .map(plainPath);
}

/** True when one of the paths is this path, contains it, or lies within it. */
export function isTouched(paths: readonly string[], path: string): boolean {
  const asked = plainPath(path);
  return paths.some((at) => at === asked || at.startsWith(`${asked}.`) || asked.startsWith(`${at}.`));
}
