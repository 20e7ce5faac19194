const windowMs = 3_600_000;
const recentMs = 60_000;

/** Measures how fast the store grows, for the prediction of when it is full. */
export class GrowthRate {
  /** Oldest first. Only the first one is older than the window. */
  private readonly sizes: { readonly at: number; readonly bytes: number }[] = [];

  sample(now: number, bytes: number): void {
    const { sizes } = this;
    sizes.push({ at: now, bytes });
    while (sizes.length > 1 && sizes[1].at <= now - windowMs) sizes.shift();
  }

  /**
   * The net growth of the last hour, limited to the last minute's so that a finished burst predicts nothing. That
   * limit ignores decreases, because a periodic compaction would otherwise hide a leak.
   *
   * @returns undefined with less than an hour of samples.
   */
  bytesPerSecond(now: number, bytes: number): number | undefined {
    const [first] = this.sizes;
    if (first === undefined || now - first.at < windowMs) return undefined;
    const from = this.sizes.findLastIndex(({ at }) => at <= now - recentMs);
    const recent = [...this.sizes.slice(from), { at: now, bytes }];
    const added = recent
      .slice(1)
      .reduce((sum, size, at) => sum + Math.max(0, size.bytes - recent[at].bytes), 0);
    return 1_000 * Math.min((bytes - first.bytes) / (now - first.at), added / (now - recent[0].at));
  }
}
