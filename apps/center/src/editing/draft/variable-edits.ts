import {
  checkEdits,
  type ConfigValue,
  type DocumentText,
  isTree,
  keepsJsonAsText,
} from '@conclave/config-model';

type Edits = ReadonlyMap<string, ConfigValue | undefined>;

/**
 * Turns each map that is set on an environment variable into its JSON text. Lists and empty maps are delivered as
 * JSON under the same name, so they keep their type.
 *
 * @param effective reads the edited document with the values that it inherits.
 */
export async function withVariableText(
  namespace: string,
  edits: Edits,
  effective: () => Promise<DocumentText>,
): Promise<Edits> {
  const maps = [...edits].filter(
    ([path, value]) => /^\w+$/.test(path) && isTree(value ?? null) && Object.keys(value!).length > 0,
  );
  if (maps.length === 0) return edits;
  // As text, a value would escape the checks of its depth and its numbers.
  checkEdits(edits);
  const isText = keepsJsonAsText(namespace, await effective());
  const texts = maps.map(([path, value]) => [path, JSON.stringify(value)] as const);
  return new Map([...edits, ...texts.filter(([path, text]) => isText(path, text))]);
}
