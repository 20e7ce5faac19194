import { type NotRestored } from '@conclave/center-api';
import {
  type ConfigValue,
  familyOf,
  overlay,
  parseStored,
  plainPath,
  sameValue,
  type ValueEdits,
  valuesOf,
} from '@conclave/config-model';
import { type EffectiveLeaf, type Layer, type Origin } from '../../pipeline/changes/effective-values.js';
import { parentsOf, withEdits } from './document-edits.js';

/** One difference between the values that a restored document would have, and those of the earlier time. */
export interface Deviation extends EffectiveLeaf {
  /** The path without escapes. */
  readonly name: string;
}

/** Why a deviation stays. `same`: only a ciphertext differs. */
export type Obstacle = 'inherited-secret' | 'hidden' | 'same';

export interface Overridden {
  readonly layer: Layer;
  readonly overrides: readonly string[];
  readonly remaining: readonly Pick<NotRestored, 'path' | 'reason'>[];
}

export type Values = ReadonlyMap<
  string,
  { readonly path: string; readonly value: ConfigValue; readonly origin: Origin }
>;

/**
 * Adds values to a document until it yields the earlier effective values over today's bases.
 *
 * @param wanted the effective values of the earlier time.
 */
export async function overrideBases(
  document: Layer,
  bases: readonly Layer[],
  wanted: Values,
  obstacleOf: (deviation: Deviation) => Promise<Obstacle | undefined>,
): Promise<Overridden> {
  const deviationsOf = (layer: Layer): readonly Deviation[] =>
    deviations(effectiveValues([...bases, layer]), wanted);
  const initial = deviationsOf(document);
  const obstacles = new Map<string, Obstacle>();
  for (const deviation of initial) {
    const obstacle = await obstacleOf(deviation);
    if (obstacle !== undefined) obstacles.set(deviation.name, obstacle);
  }
  const isFree = ({ name }: Deviation): boolean => !obstacles.has(name);
  const values = new Map(
    initial.filter(isFree).flatMap(({ path, after }) => (after === undefined ? [] : [[path, after]])),
  );
  const withValues = withEdits(document, values);
  // In JSON and YAML, null hides an inherited key. Properties have no such value.
  const surplus = familyOf(document.format) === 'tree' ? deviationsOf(withValues).filter(isFree) : [];
  const nulls = removals(surplus, [...wanted.keys(), ...obstacles.keys()]);
  const layer = withEdits(withValues, nulls);
  const remaining = deviationsOf(layer).flatMap(({ name, path }): Overridden['remaining'] => {
    const reason = obstacles.get(name) ?? 'cannot-remove';
    return reason === 'same' ? [] : [reason === 'hidden' ? { reason } : { path, reason }];
  });
  const own = new Set([...(valuesOf(layer)?.keys() ?? [])].map(plainPath));
  return {
    layer,
    overrides: [...values.keys(), ...nulls.keys()].filter((path) => own.has(plainPath(path))),
    remaining,
  };
}

/** Hides the outermost object that has nothing to keep, because hiding only its keys would leave an empty one. */
function removals(surplus: readonly Deviation[], kept: readonly string[]): ValueEdits {
  const needed = new Set(
    kept.flatMap((name) => name.split('.').map((_, at, names) => names.slice(0, at + 1).join('.'))),
  );
  const paths = surplus
    .filter(({ after }) => after === undefined)
    .map(({ path }) => parentsOf(path).find((parent) => !needed.has(plainPath(parent))) ?? path);
  return new Map(paths.map((path) => [path, null]));
}

/** By path without escapes, because the spelling of a merged path depends on all layers. */
export function effectiveValues(layers: readonly Layer[]): Values {
  const { values, origins, written } = overlay(
    layers.map((origin) => ({ document: parseStored(origin.format, origin.content), origin })),
  );
  return new Map(
    [...values].map(([path, value]) => {
      const origin = { layer: origins.get(path) ?? layers.at(-1)!, path: written?.get(path) ?? path };
      return [plainPath(path), { path, value, origin }];
    }),
  );
}

export function deviations(actual: Values, wanted: Values): readonly Deviation[] {
  return [...new Set([...wanted.keys(), ...actual.keys()])].flatMap((name) => {
    const [from, to] = [actual.get(name), wanted.get(name)];
    if (from !== undefined && to !== undefined && sameValue(from.value, to.value)) return [];
    return {
      name,
      path: (to ?? from)!.path,
      before: from?.value,
      after: to?.value,
      from: from?.origin,
      to: to?.origin,
    };
  });
}
