import { expect, it } from 'vitest';
import { undoneRelease } from './undone-release.js';

/** Oldest first. `3>1` is a rollback to release 1, and `3@15` a restore to the time 15. Release N has the time 10 N. */
function historyOf(text: string): Parameters<typeof undoneRelease>[0] {
  const releases = text.split(' ').map((word) => {
    const [release = '', target = ''] = word.split(/[>@]/);
    return {
      release,
      releasedAt: 10 * Number(release),
      ...(word.includes('>') && { restores: target }),
      ...(word.includes('@') && { restoredTo: Number(target) }),
    };
  });
  return releases.reverse();
}

it.for([
  { what: 'a second undo', history: '1 2 3>1', by: '3' },
  { what: 'a third undo', history: '1 2 3>1 4>2', by: '4' },
  { what: 'a rolled-back release behind a later one', history: '1 2 3>1 4', to: '2', by: '3' },
  { what: 'a release that a rollback has skipped', history: '9 10 11 12>9', to: '10', by: '12' },
  { what: 'the original of a rolled-back copy', history: '1 2 3>1 4>2', to: '1', by: '4' },
  { what: 'a release that a restore has skipped', history: '1 2 3 4@15', to: '2', by: '4' },
  { what: 'the undo of a restore of inherited values', history: '1 2@15', by: '2' },
])('needs a confirmation for $what', ({ history, to, by }) => {
  expect(undoneRelease(historyOf(history), to)?.by.release).toBe(by);
});

it.for([
  { what: 'a first undo', history: '1 2' },
  { what: 'the undo of a failed correction', history: '1 2 3>1 4' },
  { what: 'going further back', history: '1 2 3 4>2', to: '1' },
  { what: 'going further back than a restore', history: '1 2 3 4@25', to: '1' },
  { what: 'a release that a user has brought back before', history: '1 2 3>1 4>2 5', to: '2' },
  { what: 'a copy of the restored release', history: '1 2 3>1 4 5>1 6', to: '3' },
])('needs no confirmation for $what', ({ history, to }) => {
  expect(undoneRelease(historyOf(history), to)).toBeUndefined();
});
