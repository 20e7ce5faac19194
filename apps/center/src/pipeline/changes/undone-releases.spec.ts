import { expect, it } from 'vitest';
import { type UndoHead, UndoneReleases } from './undone-releases.js';

/** Oldest first. `3>1` is a rollback to release 1, and `3@15` a restore to the time 15. Release N has the time 10 N. */
function undoOf(history: string, to?: number, options?: { countsOverrides: boolean }): number | undefined {
  const heads = history.split(' ').map((word): UndoHead => {
    const [number = 0, target = 0] = word.split(/[>@]/).map(Number);
    return {
      number: BigInt(number),
      basedOn: BigInt(number - 1),
      createdAt: 10 * number,
      ...(word.includes('>') && { restores: BigInt(target) }),
      ...(word.includes('@') && { restore: { to: target, overrides: [] } }),
    };
  });
  const undo = new UndoneReleases(heads).undoOf(
    to === undefined ? heads.at(-1)!.basedOn : BigInt(to),
    options,
  );
  return undo && Number(undo.number);
}

it.for([
  { what: 'a second undo', history: '1 2 3>1', by: 3 },
  { what: 'a second redo', history: '1 2 3>1 4>2 5>3', by: 5 },
  { what: 'a rolled-back release behind a later one', history: '1 2 3>1 4', to: 2, by: 3 },
  { what: 'a release that a rollback has skipped', history: '9 10 11 12>9', to: 10, by: 12 },
  { what: 'the undo of a rollback that went further back', history: '1 2 3 4>2 5>1', by: 5 },
  { what: 'a second redo after another release', history: '1 2 3>1 4 5>2 6>4', by: 6 },
  { what: 'the undo of a rollback that has left a redo', history: '1 2 3>1 4 5>2 6>1', by: 6 },
  {
    what: 'the undo of a rollback whose target was undone only later',
    history: '1 2 3 4>2 5>1',
    to: 3,
    by: 4,
  },
  { what: 'the undo of a restore that has replaced a new release', history: '1 2 3>1 4 5@25', by: 5 },
  {
    what: 'the undo of a rollback that only looks like a redo after pruning',
    history: '3>1 4>2 5 6>3',
    by: 6,
  },
  { what: 'a release that a restore has skipped', history: '1 2 3 4@15', to: 2, by: 4 },
  { what: 'the undo of a restore of inherited values', history: '1 2@15', by: 2 },
  { what: 'the undo of a restore that went further back', history: '1 2@18 3@12', by: 3 },
  { what: 'the undo of a rollback whose earlier history is pruned', history: '4>2 5>3 6>4', by: 6 },
])('finds a redo in $what', ({ history, to, by }) => {
  expect(undoOf(history, to)).toBe(by);
});

it.for([
  { what: 'a first undo', history: '1 2' },
  { what: 'the undo of a redo', history: '1 2 3>1 4>2' },
  { what: 'the undo of a redo after another release', history: '1 2 3>1 4 5>2' },
  { what: 'the undo of a redo of a skipped release', history: '1 2 3 4@15 5>2' },
  { what: 'the undo of a redo of a copy', history: '1 2 3>1 4>2 5>3 6>2' },
  { what: 'the undo of a redo by a restore', history: '1 2 3@15 4@29' },
  { what: 'the undo of a failed correction', history: '1 2 3>1 4' },
  { what: 'going further back', history: '1 2 3 4>2', to: 1 },
  { what: 'going further back than a restore', history: '1 2 3 4@25', to: 1 },
  { what: 'a release that a user has brought back before', history: '1 2 3>1 4>2 5', to: 2 },
  { what: 'a copy of the restored release', history: '1 2 3>1 4 5>1 6', to: 3 },
])('finds no redo in $what', ({ history, to }) => {
  expect(undoOf(history, to)).toBeUndefined();
});

it('leaves a restore of inherited values to a caller that checks the bases', () => {
  expect(undoOf('1 2@15', 1, { countsOverrides: false })).toBeUndefined();
  expect(undoOf('1 2 3@15', 2, { countsOverrides: false })).toBe(3);
});
