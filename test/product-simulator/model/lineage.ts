/** `undo`: a rollback or a restore. `redo`: one that returns to what the release before it, an undo, has replaced. */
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

  add(release: string, returned: Return | undefined): void {
    this.kind = returned === undefined ? 'change' : this.isReversal(returned) ? 'redo' : 'undo';
    if (returned?.isCopy === true) this.originals.set(release, this.originalOf(returned.target));
    [this.replaced, this.current] = [this.current, release];
  }

  /** The first release with the same content. */
  originalOf(release = '0'): string {
    return this.originals.get(release) ?? release;
  }

  private isReversal({ target, isCopy }: Return): boolean {
    if (this.kind !== 'undo') return false;
    return isCopy ? this.originalOf(target) === this.originalOf(this.replaced) : target === this.replaced;
  }
}
