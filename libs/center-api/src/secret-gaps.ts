import { type ConfigValue, isTree, pathSegment, sealedTextsIn, valueAt } from '@conclave/config-model';
import { matchItems } from './list-items.js';

type List = readonly ConfigValue[];

/** Whether a stored or inherited value is a secret, or is a list that contains one. */
export function hasSecret(value: ConfigValue | undefined): boolean {
  return sealedTextsIn(value).length > 0;
}

export function isBlank(value: ConfigValue | undefined): boolean {
  return value === undefined || value === null || value === '';
}

/** Whether a file's value has something for each secret, whichever list items correspond. It compares no plain values. */
export function fillsEverySecret(before: ConfigValue, given: ConfigValue | undefined): boolean {
  if (!hasSecret(before)) return true;
  if (isBlank(given)) return false;
  if (Array.isArray(before) && Array.isArray(given))
    return (before as List).every((item) => (given as List).every((own) => fillsEverySecret(item, own)));
  if (!isTree(before) || !isTree(given!)) return true;
  return Object.entries(before).every(([name, member]) =>
    fillsEverySecret(member, valueAt(given, pathSegment(name))),
  );
}

/** Collects the secrets that a file omits or leaves empty. */
export class SecretGaps {
  /** The secrets by the paths at which the file lacks them. */
  readonly omitted = new Map<string, ConfigValue>();
  /** The paths of list items that have secrets, and that the file no longer has. */
  readonly removed: string[] = [];
  /** The paths of list items whose secrets an item of the file lacks, if it is the same item. */
  readonly ambiguous: string[] = [];

  /** Compares an existing value with the file's value at the same path. */
  add(before: ConfigValue, given: ConfigValue | undefined, path: string): this {
    if (!hasSecret(before)) return this;
    if (isTree(before) && (isBlank(given) || isTree(given!))) {
      for (const [name, member] of Object.entries(before)) {
        const own = isBlank(given) ? undefined : valueAt(given as typeof before, pathSegment(name));
        this.add(member, own, `${path}.${pathSegment(name)}`);
      }
    } else if (isBlank(given)) this.omitted.set(path, before);
    else if (Array.isArray(before) && Array.isArray(given)) this.addItems(before, given, path);
    else if (typeof before !== 'string') this.removed.push(path);
    return this;
  }

  get isEmpty(): boolean {
    return this.omitted.size + this.ambiguous.length === 0;
  }

  private addItems(before: List, given: List, path: string): void {
    const { matches, candidates } = matchItems(before, given);
    for (const [at, item] of before.entries()) {
      const match = matches.get(at);
      if (match !== undefined) this.add(item, given[match], `${path}.${match}`);
      else if (hasSecret(item)) {
        const lacksSecret = (place: number): boolean =>
          !new SecretGaps().add(item, given[place], path).isEmpty;
        (candidates.get(at)?.some(lacksSecret) === true ? this.ambiguous : this.removed).push(
          `${path}.${at}`,
        );
      }
    }
  }
}
