import { type ExtendedRelease } from '@conclave/config-model';

/** The starts of one app that have failed with a release, since the last one that succeeded. */
export interface FailedStarts {
  /** As `app/namespace`. */
  readonly name: string;
  /** From {@link releaseIdOf}. */
  readonly release: string;
  /** Digests, so that several centers count a process once. */
  readonly processes: readonly string[];
  readonly lastAt: number;
  /** True when a start with the release has succeeded, or starts were failing before it. */
  readonly isUnrelated: boolean;
}

/** Begins with the number. A namespace that is purged and created again repeats its numbers. */
export function releaseIdOf({ release, sha256 }: Pick<ExtendedRelease, 'release' | 'sha256'>): string {
  return `${release}:${sha256.slice(0, 8)}`;
}

/** Those in the text of a journal's state that count against their release. The journal reports an unreadable state. */
export function failedStartsIn(state: string): readonly FailedStarts[] {
  try {
    const { starts = [] } = JSON.parse(state) as { readonly starts?: readonly FailedStarts[] };
    return starts.filter(({ isUnrelated }) => !isUnrelated);
  } catch {
    return [];
  }
}
