/** A browser opens six connections to a host, and the console needs some for its other requests. */
export const inFlightMax = 4;

/**
 * Runs `work` for several items at a time, and returns the results in the order of the items. After a failure it
 * starts nothing more. It rejects only when all running work has ended, so the caller knows what was written.
 */
export async function mapConcurrently<Item, Result>(
  items: readonly Item[],
  work: (item: Item) => Promise<Result>,
): Promise<Result[]> {
  const results: Result[] = [];
  const errors: unknown[] = [];
  const remaining = items.entries();
  const workOnRemaining = async (): Promise<void> => {
    for (const [at, item] of remaining) {
      if (errors.length > 0) return;
      try {
        results[at] = await work(item);
      } catch (error) {
        errors.push(error);
      }
    }
  };
  await Promise.all(Array.from({ length: inFlightMax }, workOnRemaining));
  if (errors.length > 0) throw errors[0];
  return results;
}
