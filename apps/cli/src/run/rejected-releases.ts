import { type CacheNote } from '@conclave/client/internal';

/**
 * Remembers the releases that a module in the command rejects. The wrapper sets variables before that module exists, so
 * each of its starts would fail with them.
 */
export class RejectedReleases {
  private identities: readonly string[] = [];
  /** The first read, and then each write. It never rejects. */
  private storing: Promise<void>;
  private changed: () => void = () => undefined;

  constructor(private readonly note: Pick<CacheNote<readonly string[]>, 'load' | 'save'>) {
    this.storing = note.load().then((saved) => {
      if (Array.isArray(saved)) this.identities = saved;
    });
  }

  async includesAny(identities: readonly string[]): Promise<boolean> {
    await this.storing;
    return identities.some((identity) => this.identities.includes(identity));
  }

  replace(identities: readonly string[]): void {
    this.storing = this.storing.then(async () => {
      if (identities.join() === this.identities.join()) return;
      const isWithdrawn = this.identities.some((identity) => !identities.includes(identity));
      this.identities = identities;
      await this.note.save(identities);
      if (isWithdrawn) this.changed();
    });
  }

  /** The listener is called when the application no longer rejects a release. */
  onWithdrawal(listener: () => void): void {
    this.changed = listener;
  }

  saved(): Promise<void> {
    return this.storing;
  }
}
