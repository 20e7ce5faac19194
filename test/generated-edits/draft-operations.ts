import { CenterError } from '@conclave/center-api';
import { type ConfigValue } from '@conclave/config-model';
import { root } from '../../apps/center/src/testing/secret-world.js';
import { type State } from './edit-world.js';
import { type EditingSession } from './editing-session.js';
import { areRelated, followsDefaults } from './intentions.js';
import {
  check,
  checkSame,
  differing,
  isWithin,
  leavesOf,
  namedBy,
  replaced,
  type Snapshot,
} from './oracle.js';

export async function rewrite(session: EditingSession): Promise<void> {
  if (session.state.conflicts.length > 0) return;
  await session.saveText();
  session.intentions.decideAll(session.state);
}

export async function set(session: EditingSession): Promise<void> {
  const { draw, world, id } = session;
  const [path, value] = draw.pick<readonly [string, ConfigValue]>(
    ['log', 'trace'],
    ['extra', draw.below(9)],
    ['api.timeout', 33],
    ['cache', false],
    ['cache', { ttl: 60 }],
  );
  const request = (): Promise<unknown> => world.center.drafts.edit(root, id, { set: { [path]: value } });
  await session.attempt(`set ${path}=${JSON.stringify(value)}`, request);
  const before = await session.observe();
  const given = new Map(leavesOf({ [path]: value }));
  const named = namedBy(path, before.draft.leaves, given);
  checkSame(session.state.draft.leaves, replaced(before.draft.leaves, given, named), 'set/changes-more');
  const cleared = before.conflicts.find(
    (each) => !isWithin(each, path) && !session.state.conflicts.includes(each),
  );
  check(cleared === undefined, 'set/clears-conflict', `at '${cleared}'`);
  session.intentions.decide(session.state, [...named, ...namedBy(path, before.current.leaves)]);
}

export async function release(session: EditingSession): Promise<void> {
  const isBlocked = session.state.conflicts.length > 0;
  if (!(await session.attempt('release', () => session.publish(), isBlocked))) return;
  check(!isBlocked, 'release/ignores-conflict', session.state.conflicts.join());
  const before = await session.observe();
  checkSame(session.state.current.leaves, before.draft.leaves, 'release/differs-from-draft');
  session.intentions.decideAll(session.state);
}

export async function releasePart(session: EditingSession): Promise<void> {
  const { draft, current, conflicts } = session.state;
  const changed = differing(draft.leaves, current.leaves).filter((each) => !each.startsWith('('));
  if (conflicts.length > 0 || changed.length === 0) return;
  const leaf = session.draw.pick(...changed);
  const path = session.draw.chance(75) ? leaf.split('.')[0]! : leaf;
  // Leaving out an anchor would change what refers to it, and a part of `cache` can be half an edit.
  const mayFail = /^(?:defaults|standby|cache\.)/.test(path);
  if (!(await session.attempt(`without ${path}`, () => session.publish([path]), mayFail))) return;
  await session.observe();
  const expected = replaced(draft.leaves, current.leaves, namedBy(path, draft.leaves, current.leaves));
  checkSame(session.state.current.leaves, expected, 'without/releases-other-values');
  checkSame(session.state.draft.leaves, draft.leaves, 'without/changes-draft');
  session.intentions.decideAll(session.state);
}

export async function rollBack(session: EditingSession): Promise<void> {
  if (session.state.releases < 2) return;
  await session.attempt('rollback', () => returnToPrevious(session));
  checkAnchors(await session.observe(), session.state);
}

/** A plain rollback cannot undo a rollback, so this names the release that its error offers. */
async function returnToPrevious({ world, id }: EditingSession): Promise<void> {
  try {
    await world.center.rollbacks.rollback(root, id);
  } catch (error) {
    if (!(error instanceof CenterError) || error.reason !== 'redo') throw error;
    await world.center.rollbacks.rollback(root, { ...id, to: /--to (\d+)/.exec(error.message)?.[1] });
  }
}

/** A merge must not spell out a value that both texts take from an anchor. */
function checkAnchors(before: State, { draft, current }: State): void {
  if ([before.draft, draft, current].some(({ format }) => format !== 'yaml')) return;
  // A draft that was merged with an earlier release may return to its own text.
  if (before.conflicts.length > 0 || differing(before.draft.leaves, before.current.leaves).length === 0)
    return;
  for (const path of draft.written) {
    const isCopy = current.leaves.get(path) === draft.leaves.get(path) && !current.written.has(path);
    const wasSupplied = before.draft.leaves.has(path) && !before.draft.written.has(path);
    check(!isCopy || !wasSupplied, 'merge/detaches-anchor', path);
  }
}

export async function resolve(session: EditingSession): Promise<void> {
  const { draw, world, id } = session;
  while (session.state.conflicts.length > 0 && draw.chance(90)) {
    const conflict = draw.pick(...session.state.conflicts);
    const side = draw.pick('keepDraft', 'takeRelease');
    await session.attempt(`${side} '${conflict}'`, () =>
      world.center.drafts.edit(root, id, { [side]: [conflict] }),
    );
    const before = await session.observe();
    const { draft, current, conflicts } = session.state;
    check(!conflicts.includes(conflict), 'resolve/conflict-stays', conflict);
    const path = conflict.replaceAll('\\', '');
    const paths = [...new Set([...before.draft.leaves.keys(), ...current.leaves.keys(), path])];
    const covered = paths.filter((each) => each !== '' && (path === '' || areRelated(each, path)));
    const changed = differing(before.draft.leaves, draft.leaves);
    if (side === 'keepDraft') checkSame(draft.leaves, before.draft.leaves, 'resolve/keeping-changes');
    else check(draft.leaves.get(path) === current.leaves.get(path), 'resolve/not-taken', path);
    for (const each of changed) {
      const isTaken = draft.leaves.get(each) === current.leaves.get(each);
      const isNamed = covered.includes(each) || before.conflicts.includes(each);
      const isFollower = followsDefaults(each, draft.leaves) || followsStandby(each, path, draft);
      check((isTaken && isNamed) || isFollower, 'resolve/changes-more', each);
    }
    session.intentions.decide(session.state, [...covered, ...changed]);
  }
}

/** True for the value that `database` takes from the anchor `standby`, at the path that a user has just resolved. */
function followsStandby(path: string, resolved: string, { leaves, written }: Snapshot): boolean {
  const isSameKey = resolved.startsWith('standby.') && path === resolved.replace('standby', 'database');
  return isSameKey && !written.has(path) && leaves.get(path) === leaves.get(resolved);
}

/** Starts a rollout of the draft, and aborts it with a hotfix or a rollback. A colleague may have begun a new draft. */
export async function abortRollout(session: EditingSession): Promise<void> {
  const { draw, world, id, state } = session;
  if (state.conflicts.length > 0 || differing(state.draft.leaves, state.current.leaves).length === 0) return;
  session.intentions.decideAll(state);
  const plan = { steps: ['1'], bakeMs: 20_000, manual: true };
  const start = { env: id.env, documents: [id], plan, includeAborted: true };
  await session.attempt('rollout', () => world.rollouts.start(root, start));
  await session.observe();
  const note = state.releases >= 2 && draw.chance(35) ? session.steps.length : undefined;
  if (note === undefined) {
    await session.saveText();
    await session.attempt('hotfix', async () => {
      await world.center.drafts.edit(root, id, { set: { hotfix: session.steps.length } });
      await session.publish();
    });
  } else {
    await session.attempt('rollback with a newer draft', async () => {
      await world.center.drafts.edit(root, id, { set: { note } });
      await returnToPrevious(session);
    });
  }
  await world.secrets.conclave.advance('1s');
  await session.observe();
  session.intentions.yieldTo(state.current.leaves, session.state.current.leaves);
  if (note === undefined) return;
  check(session.state.draft.leaves.get('note') === String(note), 'merge/edit-lost', 'the newer draft');
  session.intentions.decide(session.state, ['note']);
}
