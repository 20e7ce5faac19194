import { type Declarations, type Entry, keyOf, type Release } from './scenario.js';

/** The values of a release below the key `app`, or those of its entries that `includes` selects. */
export function storedValues(
  { properties }: Declarations,
  { entries, limit }: Release,
  includes: (entry: Pick<Entry, 'isInBase'>) => boolean = () => true,
): Record<string, unknown> {
  const values: Record<string, unknown> =
    limit !== undefined && includes({ isInBase: false }) ? { limit } : {};
  for (const property of properties) {
    const { name, place } = property;
    const entry = entries[name];
    if (entry === undefined || !includes(entry)) continue;
    const nested = { [entry.isMisplaced ? name : keyOf(property)]: entry.stored };
    values[name] = { outer: entry.stored, nested, item: [nested] }[place];
  }
  return values;
}
