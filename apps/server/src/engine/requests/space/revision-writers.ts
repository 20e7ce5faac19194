import { type AppAccount } from './app-accounts.js';
import { lastIndexAtMost } from './sorted-search.js';

/** `by-key`: the keys name the writer, or nothing does. */
export type Writer = AppAccount | 'no-app' | 'by-key';

/** Bounds the memory to a few megabytes. */
const runsMax = 200_000;

/** Remembers who wrote each revision, which stored rows do not show. Consecutive revisions of a writer are one run. */
export class RevisionWriters {
  /** Ascending. Each run ends where the next one begins. */
  private readonly starts: number[] = [];
  private readonly writers: Writer[] = [];

  /** Sets the writer of this revision and all later ones. At the limit, the oldest writers become unknown. */
  setFrom(revision: number, writer: Writer): void {
    const { starts, writers } = this;
    while (starts.length > 0 && starts[starts.length - 1] >= revision) {
      starts.pop();
      writers.pop();
    }
    if (writer === writers.at(-1)) return;
    if (starts.length >= runsMax) {
      starts.splice(0, runsMax / 4);
      writers.splice(0, runsMax / 4);
    }
    starts.push(revision);
    writers.push(writer);
  }

  at(revision: number): Writer {
    return this.writers[lastIndexAtMost(this.starts, revision)] ?? 'by-key';
  }

  /** Copies the writers of this revision and all later ones. */
  copyFrom(revision: number, source: RevisionWriters): void {
    const { starts, writers } = source;
    this.setFrom(revision, source.at(revision));
    for (let run = lastIndexAtMost(starts, revision) + 1; run < starts.length; run++)
      this.setFrom(starts[run], writers[run]);
  }
}
