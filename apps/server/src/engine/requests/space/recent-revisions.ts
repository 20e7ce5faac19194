import { type RevisionSample, type RevisionSampleFile } from '../../replica/revision-samples.js';

/** Watchers that reconnect or lag need this much history. */
const keptMs = 2 * 60_000;
const saveEveryMs = 5_000;

/**
 * Knows the revision of two minutes ago, also after a restart. Saved times are relative to the save. So downtime does
 * not count, and no change of the wall clock can shorten the history.
 */
export class RecentRevisions {
  /** Oldest first. Only the first one is older than the history that is kept. */
  private readonly samples: RevisionSample[] = [];
  private savedAt = -Infinity;
  private savedOldest: number | undefined;
  private work: Promise<void> | undefined;

  constructor(
    private readonly file: RevisionSampleFile | undefined,
    startedAt: number,
  ) {
    this.work = file?.read().then((saved) => {
      this.samples.unshift(
        ...saved.map(({ at, revision }) => ({ at: startedAt + Math.min(0, at), revision })),
      );
      this.work = undefined;
    });
  }

  /** Returns the newest revision that may be compacted, or 0. */
  sample(now: number, revision: number): number {
    const { samples } = this;
    samples.push({ at: now, revision });
    while (samples.length > 1 && samples[1].at <= now - keptMs) samples.shift();
    // After a restart the store may still be replaying its log.
    return samples[0].at <= now - keptMs ? Math.min(samples[0].revision, revision) : 0;
  }

  /** Does nothing if the last save is recent, or the store has been idle. */
  save(now: number): void {
    const { file, samples } = this;
    if (file === undefined || this.work !== undefined || now - this.savedAt < saveEveryMs) return;
    if (this.savedOldest === samples.at(-1)?.revision) return;
    this.savedAt = now;
    this.savedOldest = samples[0].revision;
    file.write(samples.map(({ at, revision }) => ({ at: Math.ceil(at - now), revision })));
    this.work = file.idle().then(() => (this.work = undefined));
  }

  /** Resolves when the file is no longer in use. */
  async idle(): Promise<void> {
    await this.work;
  }
}
