// The only code that reads the changes in responses, and compares them with the model's differences.
import { type ChangedValue } from '@conclave/center-api';
import { type Difference, leavesOf, Secret, valuePathOf } from '../model/values.js';
import { nameOf, type Ref } from '../world/cast.js';

interface Changes extends Ref {
  readonly changes?: readonly ChangedValue[];
  readonly effective?: readonly Changes[];
}

/** A release's outcome, an approval review or a rollout. */
export interface Review {
  readonly documents?: readonly Changes[];
  readonly diffs?: readonly Changes[];
  readonly effective?: readonly Changes[];
}

export interface Shown {
  /** False when the response has only the changes before inheritance. */
  readonly isEffective: boolean;
  /** By `app/namespace`. */
  readonly changes: ReadonlyMap<string, readonly ChangedValue[]>;
}

export function shownBy(review: Review): Shown {
  const documents = review.diffs ?? review.documents ?? [];
  const lists = [review, ...documents].flatMap(({ effective }) =>
    effective === undefined ? [] : [effective],
  );
  const changes = new Map<string, readonly ChangedValue[]>();
  for (const each of lists.length > 0 ? lists.flat() : documents) {
    if (each.changes !== undefined)
      changes.set(nameOf(each), [...(changes.get(nameOf(each)) ?? []), ...each.changes]);
  }
  return { isEffective: lists.length > 0, changes };
}

export type Flaw = 'change-hidden' | 'list-change-hidden' | 'secret-kind-hidden' | 'wrong-change';

/** Returns how the shown changes misrepresent one of all differences, if they do. */
export function flawOf(
  shown: readonly ChangedValue[],
  difference: Difference,
  all: readonly Difference[],
): Flaw | undefined {
  const leaves = shown.flatMap((each): readonly ChangedValue[] => each.items ?? [each]);
  // When a list replaces an object with the member `0`, both have leaves at the same path.
  const flaws = leaves
    .filter((each) => contains(each.path, difference.path))
    .map((each) => flawIn(each, difference, all));
  return flaws.includes(undefined) ? undefined : (flaws[0] ?? 'change-hidden');
}

function flawIn(change: ChangedValue, difference: Difference, all: readonly Difference[]): Flaw | undefined {
  const { path, before, after } = difference;
  const isSame = dotted(change.path) === dotted(path);
  if (!isSame && change.isSecret) return 'list-change-hidden';
  if (before instanceof Secret || after instanceof Secret) {
    if (change.secretChange === undefined) return 'secret-kind-hidden';
    return secretKindsOf(difference).includes(change.secretChange) ? undefined : 'wrong-change';
  }
  // Where a list and a single value replace each other, the list has no leaf at this path, and its items are other differences.
  const isList = (side: 'before' | 'after'): boolean =>
    Array.isArray(change[side]) &&
    all.some((each) => each.path.startsWith(`${path}[`) && each[side] !== undefined);
  const leafOf = (side: 'before' | 'after'): unknown =>
    isSame && !isList(side) ? change[side] : leavesOf(new Map([[change.path, change[side]]])).get(path);
  return leafOf('before') === before && leafOf('after') === after ? undefined : 'wrong-change';
}

/** Returns a shown change that is no difference. */
export function phantomIn(
  shown: readonly ChangedValue[],
  differences: readonly Difference[],
): ChangedValue | undefined {
  return shown.find(
    (change) =>
      change.secretChange !== 'reencrypted' &&
      !differences.some(
        ({ path }) =>
          contains(change.path, path) || (contains(valuePathOf(path), change.path) && isEmpty(change)),
      ),
  );
}

function contains(outer: string, path: string): boolean {
  return `${dotted(path)}.`.startsWith(`${dotted(outer)}.`);
}

/** Responses write `replicas.0.host` for `replicas[0].host`. */
function dotted(path: string): string {
  return path.replace(/\[(\d+)\]/g, '.$1');
}

/** The model has no leaf for an empty list or object. */
function isEmpty({ before, after }: ChangedValue): boolean {
  return [before, after].some((value) => typeof value === 'object');
}

function secretKindsOf({ before, after }: Difference): readonly string[] {
  if (before === undefined) return ['added'];
  if (after === undefined) return ['removed'];
  if (!(after instanceof Secret)) return ['decrypted'];
  if (before instanceof Secret) return ['changed'];
  // The specification does not name a change of both the value and its encryption.
  return before === after.cleartext ? ['encrypted'] : ['encrypted', 'changed'];
}
