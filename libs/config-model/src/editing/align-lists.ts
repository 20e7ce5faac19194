import { type ConfigValue } from '../value.js';

/**
 * For each item of a new list, the index of the old item whose place it takes, or undefined if it is
 * inserted. Equal items are matched, so that they keep their comments. The indexes ascend. One greedy pass
 * keeps the time linear, at the price of missing some matches in a reordered list.
 */
export function alignLists(
  before: readonly ConfigValue[],
  after: readonly ConfigValue[],
): readonly (number | undefined)[] {
  const oldItems = before.map((item) => JSON.stringify(item));
  const newItems = after.map((item) => JSON.stringify(item));
  const lastOld = new Map(oldItems.map((item, at) => [item, at]));
  const lastNew = new Map(newItems.map((item, at) => [item, at]));
  let next = 0;
  return newItems.map((item, at) => {
    if ((lastOld.get(item) ?? -1) >= next) while (oldItems[next] !== item) next += 1;
    else if (next === oldItems.length || (lastNew.get(oldItems[next]!) ?? -1) > at) return undefined;
    return next++;
  });
}
