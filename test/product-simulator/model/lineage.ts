/**
 * `undo`: a rollback or a restore. `redo`: a rollback to content that is undone, or a restore to what the release before
 * it, an undo, has replaced.
 */
export type ReleaseKind = 'change' | 'undo' | 'redo';

/** How a rollback or a restore names the release to which it returns. */
export interface Return {
  readonly target: string | undefined;
  /** A rollback copies its target. A restore keeps the current secrets, so its content can be new. */
  readonly isCopy: boolean;
}

/** Follows the releases of one namespace, to know which of them undo another. */
export class Lineage {
  /** The kind of the current release. */
  kind: ReleaseKind = 'change';
  private current = '0';
  private replaced = '0';
  private readonly originals = new Map<string, string>();
  /** By original: the latest release with that content. */
  private readonly lastUses = new Map<string, string>();
  /** The originals that an undo has replaced or skipped since they were last current. */
  private readonly undone = new Set<string>();

  add(release: string, returned: Return | undefined): void {
    this.kind = returned === undefined ? 'change' : this.isRedo(returned) ? 'redo' : 'undo';
    if (this.kind === 'undo') this.undoSince(returned?.target);
    if (returned?.isCopy === true) this.originals.set(release, this.originalOf(returned.target));
    this.lastUses.set(this.originalOf(release), release);
    this.undone.delete(this.originalOf(release));
    [this.replaced, this.current] = [this.current, release];
  }

  /** The first release with the same content. */
  originalOf(release = '0'): string {
    return this.originals.get(release) ?? release;
  }

  private undoSince(target = '0'): void {
    for (const [original, release] of this.lastUses)
      if (release === this.current || Number(release) > Number(target)) this.undone.add(original);
  }

  private isRedo({ target, isCopy }: Return): boolean {
    return isCopy
      ? this.undone.has(this.originalOf(target))
      : this.kind === 'undo' && target === this.replaced;
  }
}
