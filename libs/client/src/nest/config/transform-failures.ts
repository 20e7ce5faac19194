import { type ConfigTree } from '@conclave/config-model';
import { isPlain } from './declared-types.js';
import { nestedClassOf } from './nested-classes.js';
import { type PropertyPath } from './property-path.js';

type Type = new () => object;
type Instantiate = (type: Type, plain: ConfigTree) => unknown;

export interface TransformFailure {
  readonly path: PropertyPath;
  readonly message: string;
}

/**
 * Finds the properties whose `@Transform` throws. class-transformer does not name them, so this converts each property
 * alone.
 */
export function transformFailures(
  type: Type,
  plain: ConfigTree,
  instantiate: Instantiate,
  parent: PropertyPath = [],
): readonly TransformFailure[] {
  // Inherited members are not converted, but a `@Transform` can still read them through `obj`. With `@Expose`, they are
  // converted too, and must be left out.
  const isExposed = failureOf(() => instantiate(type, Object.create(plain) as ConfigTree)) !== undefined;
  if (isExposed && failureOf(() => instantiate(type, {})) !== undefined) return [];
  return Object.entries(plain).flatMap(([name, value]) => {
    const alone = Object.create(isExposed ? {} : plain, {
      [name]: { value, enumerable: true },
    }) as ConfigTree;
    const message = failureOf(() => instantiate(type, alone));
    if (message === undefined) return [];
    const path = [...parent, { owner: type.prototype as object, name }];
    const nested = typeof value === 'object' ? nestedClassOf(type, name) : undefined;
    const below = nested === undefined ? [] : failuresBelow(nested, value, instantiate, path);
    return below.length > 0 ? below : [{ path, message }];
  });
}

function failuresBelow(
  type: Type,
  value: unknown,
  instantiate: Instantiate,
  path: PropertyPath,
): readonly TransformFailure[] {
  if (isPlain(value)) return transformFailures(type, value as ConfigTree, instantiate, path);
  if (!Array.isArray(value)) return [];
  return value.flatMap((item: unknown, index) =>
    failuresBelow(type, item, instantiate, [...path, { owner: undefined, name: String(index) }]),
  );
}

function failureOf(work: () => unknown): string | undefined {
  try {
    work();
    return undefined;
  } catch (error) {
    return error instanceof Error ? error.message : String(error);
  }
}
