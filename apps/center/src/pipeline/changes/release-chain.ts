import { type Revision } from '@conclave/client';
import { type NamespaceId } from '@conclave/config-model';
import { type ReleaseHead } from './release-digests.js';

/** A release that has been current. */
export interface PastRelease {
  readonly id: NamespaceId;
  readonly head: ReleaseHead;
  /** The revision that created its row. */
  readonly revision: Revision;
}

/** A point in an environment's history. Clocks of centers differ, so the revision decides what precedes it. */
export interface Moment {
  readonly revision: Revision;
  readonly at: number;
}

/** The retained releases of one namespace. Retention removes the oldest ones, and a purge of cleartext any others. */
export class ReleaseChain {
  /** Oldest first. */
  readonly releases: readonly PastRelease[];

  /**
   * @param current the current release's number, and the revision of its row; both 0n without one.
   * @param stored all release rows, oldest first. Those of gray releases were never current.
   */
  constructor(
    readonly id: NamespaceId,
    readonly current: { readonly number: bigint; readonly revision: Revision },
    stored: readonly PastRelease[],
  ) {
    const releases: PastRelease[] = [];
    for (const release of stored.toReversed())
      if (release.head.number <= (releases.at(-1)?.head.basedOn ?? current.number)) releases.push(release);
    this.releases = releases.reverse();
  }

  /** The time from which no release is missing; undefined when the history is complete. */
  get completeSince(): number | undefined {
    return this.releases.findLast((_, index) => this.hasGapAfter(index - 1))?.head.createdAt;
  }

  /**
   * Undefined before the first release. `unknown`: a release that is no longer retained may have been current.
   * Without a time, the moment is exactly that revision.
   */
  at({ revision, at }: Pick<Moment, 'revision'> & Partial<Moment>): PastRelease | 'unknown' | undefined {
    const index = this.releases.findLastIndex((release) => release.revision <= revision);
    const found = this.releases[index];
    const isExact = found?.revision === revision && found.head.createdAt === (at ?? found.head.createdAt);
    return this.hasGapAfter(index) && !isExact ? 'unknown' : found;
  }

  private hasGapAfter(index: number): boolean {
    const replaced = this.releases[index + 1]?.head.basedOn ?? this.current.number;
    return replaced !== (this.releases[index]?.head.number ?? 0n);
  }
}
