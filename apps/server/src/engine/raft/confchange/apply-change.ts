import { type ConfState, type MemberId, noMember } from '../message.js';
import { type ConfChange, type SingleChange } from './conf-change.js';

/**
 * Why a change does not fit the configuration in force. Every member applies the same change to the same
 * configuration, so either all refuse it or none does.
 *
 * - `joint-in-force`: a joint configuration has to be left first.
 * - `not-joint`: there is no joint configuration to leave.
 * - `member-named-twice`: one change names a member more than once, or member 0.
 * - `already-voter`, `already-learner`, `not-a-member`: the member already is what the change would make it.
 * - `no-voter-left`: no quorum would exist any more.
 */
export type ConfChangeRefusal =
  | 'joint-in-force'
  | 'not-joint'
  | 'member-named-twice'
  | 'already-voter'
  | 'already-learner'
  | 'not-a-member'
  | 'no-voter-left';

export type ConfChangeResult =
  | { readonly confState: ConfState; readonly refused?: undefined }
  | { readonly refused: ConfChangeRefusal };

/** The lists that a change works on. `learnersNext` is filled only on the way into a joint configuration. */
interface Draft {
  readonly voters: MemberId[];
  readonly learners: MemberId[];
  readonly learnersNext: MemberId[];
  readonly outgoing: readonly MemberId[];
}

/**
 * The configuration after `change`, or why there is none. The function is pure, so a proposer can ask it
 * before proposing.
 *
 * A change of one member takes effect at once: every majority of the old voters shares a member with every
 * majority of the new ones (thesis 4.1). A change of several members goes through a joint configuration, in
 * which both majorities must agree (thesis 4.3). Voters that become learners keep their vote in the outgoing
 * half until the joint configuration is left.
 */
export function applyChange(confState: ConfState, change: ConfChange): ConfChangeResult {
  const { changes, transition } = change;
  const isJoint = confState.outgoing.length > 0;
  if (changes.length === 0) return isJoint ? { confState: leaveJoint(confState) } : { refused: 'not-joint' };
  if (isJoint) return { refused: 'joint-in-force' };
  const named = new Set(changes.map(({ member }) => member));
  if (named.size < changes.length || named.has(noMember)) return { refused: 'member-named-twice' };
  const isThroughJoint = transition !== 'auto' || changes.length > 1;
  const draft: Draft = {
    voters: [...confState.voters],
    learners: [...confState.learners],
    learnersNext: [],
    outgoing: isThroughJoint ? confState.voters : [],
  };
  for (const single of changes) {
    const refused = applySingle(draft, single);
    if (refused !== undefined) return { refused };
  }
  if (draft.voters.length === 0) return { refused: 'no-voter-left' };
  return { confState: { ...draft, autoLeave: isThroughJoint && transition !== 'explicit' } };
}

function leaveJoint({ voters, learners, learnersNext }: ConfState): ConfState {
  const all = [...learners, ...learnersNext];
  return { voters, learners: all, outgoing: [], learnersNext: [], autoLeave: false };
}

function applySingle(draft: Draft, { type, member }: SingleChange): ConfChangeRefusal | undefined {
  const { voters, learners, learnersNext, outgoing } = draft;
  switch (type) {
    case 'add-voter':
      if (voters.includes(member)) return 'already-voter';
      take(learners, member);
      voters.push(member);
      return undefined;
    case 'add-learner':
      if (learners.includes(member)) return 'already-learner';
      take(voters, member);
      (outgoing.includes(member) ? learnersNext : learners).push(member);
      return undefined;
    case 'remove':
      return take(voters, member) || take(learners, member) ? undefined : 'not-a-member';
  }
}

/** Removes the member from the list. Returns false when it was not in there. */
function take(list: MemberId[], member: MemberId): boolean {
  const at = list.indexOf(member);
  if (at < 0) return false;
  list.splice(at, 1);
  return true;
}
