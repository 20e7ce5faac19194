/** The position of the last item of an ascending list that is not above `limit`; -1 if there is none. */
export function lastIndexAtMost<T extends number | string>(sorted: readonly T[], limit: T): number {
  let low = -1;
  for (let high = sorted.length; high - low > 1;) {
    const middle = (low + high) >> 1;
    if (sorted[middle] <= limit) low = middle;
    else high = middle;
  }
  return low;
}
