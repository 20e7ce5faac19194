import { isBlank, SecretGaps } from '@conclave/center-api';
import { beginningsOf, type ConfigValue, plainPath, sealedTextsIn } from '@conclave/config-model';

type Values = ReadonlyMap<string, ConfigValue>;

/** The values of a document's bases. */
export interface Inherited {
  readonly values: readonly { readonly path: string; readonly value: ConfigValue }[];
  /** False if a base is hidden or has not been loaded. Any key that the document lacks may be a secret then. */
  readonly isComplete: boolean;
}

/** The paths of the pasted values that leave an own or inherited secret empty, or lack it in a list. */
export function pathsBlankingSecrets(
  pasted: Values,
  present: Values,
  inherited: Inherited,
): readonly string[] {
  const effective = new Map(
    [...inherited.values.map(({ path, value }) => [path, value] as const), ...present].map(
      ([path, value]) => [plainPath(path), value],
    ),
  );
  const aboveSecrets = new Set(
    [...effective].flatMap(([path, value]) => (sealedTextsIn(value).length > 0 ? beginningsOf(path) : [])),
  );
  return [...pasted].flatMap(([path, value]) => {
    const before = effective.get(plainPath(path));
    const isBlanking =
      before === undefined
        ? isBlank(value) && (!inherited.isComplete || aboveSecrets.has(plainPath(path)))
        : !new SecretGaps().add(before, value, path).isEmpty;
    return isBlanking ? [path] : [];
  });
}
