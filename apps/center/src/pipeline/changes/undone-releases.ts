import { type ReleaseChain } from './release-chain.js';
import { type ReleaseHead } from './release-digests.js';

export type UndoHead = Pick<ReleaseHead, 'number' | 'basedOn' | 'createdAt' | 'restores' | 'restore'>;

/**
 * `undo`: a rollback or a restore. `redo`: a rollback to a release that was undone, or a restore that reverses the undo
 * just before it. `unknown`: either of the two, because releases before it are no longer retained. It counts as an undo.
 */
type Kind = 'change' | 'undo' | 'redo' | 'unknown';

/**
 * The only rule for whether a release was undone, so that returning to it is a redo. A redo undoes nothing, so the
 * state before it is still safe to return to.
 */
export class UndoneReleases<Head extends UndoHead = ReleaseHead> {
  private readonly heads: Head[] = [];
  private readonly kinds = new Map<bigint, Kind>();
  /** A rollback is a copy of an earlier release, which may itself be a copy. */
  private readonly originals = new Map<bigint, bigint>();
  private readonly byNumber = new Map<bigint, Head>();

  /** @param heads the releases that have been current, oldest first. */
  constructor(heads: readonly Head[]) {
    for (const head of heads) {
      this.byNumber.set(head.number, head);
      this.originals.set(head.number, this.originalOf(head.restores ?? head.number));
      this.kinds.set(head.number, this.kindOf(head));
      this.heads.push(head);
    }
  }

  static of({ releases }: ReleaseChain): UndoneReleases {
    return new UndoneReleases(releases.map(({ head }) => head));
  }

  /**
   * The rollback or restore that has undone a release since its content was last current.
   *
   * @param countsOverrides a restore also replaces a release from before its time, to override what that release has
   * inherited since. Pass false if you check the bases yourself.
   */
  undoOf(number: bigint, { countsOverrides = true } = {}): Head | undefined {
    const lastUse = this.heads.findLast((head) => this.isSameContent(head.number, number));
    if (lastUse === undefined) return undefined;
    return this.heads.find((head) => {
      if (head.number <= lastUse.number || this.kinds.get(head.number) === 'redo') return false;
      const replacesIt = head.basedOn === lastUse.number;
      if (head.restores !== undefined) return replacesIt || head.restores < lastUse.number;
      return restoresTimeBefore(head, lastUse) || (countsOverrides && replacesIt && isReturn(head));
    });
  }

  /** Call it before the release is added to `heads`, because only the history up to then decides. */
  private kindOf(head: Head): Kind {
    if (!isReturn(head)) return 'change';
    const previous = this.byNumber.get(head.basedOn);
    const kind = this.kinds.get(head.basedOn);
    if (previous === undefined || kind === 'unknown') return 'unknown';
    if (head.restores === undefined)
      return kind === 'undo' && this.reverses(head, previous) ? 'redo' : 'undo';
    const undo = this.undoOf(head.restores);
    if (undo === undefined) return 'undo';
    return this.kinds.get(undo.number) === 'undo' ? 'redo' : 'unknown';
  }

  private reverses({ restore }: Head, undo: Head): boolean {
    const since = Math.max(this.byNumber.get(undo.basedOn)!.createdAt, undo.restore?.to ?? 0);
    return restore !== undefined && restore.to >= since && restore.to < undo.createdAt;
  }

  private isSameContent(a: bigint, b: bigint): boolean {
    return this.originalOf(a) === this.originalOf(b);
  }

  private originalOf(number: bigint): bigint {
    return this.originals.get(number) ?? number;
  }
}

/** True for a rollback or a restore. */
export function isReturn({ restores, restore }: UndoHead): boolean {
  return restores !== undefined || restore !== undefined;
}

/** True when `head` is a restore to a time before a release, which may be that of a base. */
export function restoresTimeBefore({ restore }: UndoHead, { createdAt }: UndoHead): boolean {
  return restore !== undefined && restore.to < createdAt;
}
