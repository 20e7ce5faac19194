import { type SeededRandom } from '../../platform/seeded-random.js';
import { type ConfChange, type ConfTransition, type SingleChange } from '../confchange/conf-change.js';
import { type ConfState, type MemberId } from '../message.js';

/** No voters are added above this number, so that small quorums stay common. */
const maxVoters = 5;

/**
 * A membership change that an operator could request. Most fit the configuration. Some are refused by the
 * configuration, or by the state machine (context of 1). `strangers` are ids that were never members.
 */
export function randomChange(
  conf: ConfState,
  strangers: readonly MemberId[],
  random: SeededRandom,
): ConfChange {
  const context = new Uint8Array([random.oneIn(8) ? 1 : 0]);
  if (conf.outgoing.length > 0 || random.oneIn(15)) return { changes: [], transition: 'auto', context };
  const transition: ConfTransition = random.oneIn(3) ? random.pick(['explicit', 'implicit']) : 'auto';
  const count = random.oneIn(3) ? 2 + random.below(2) : 1;
  const changes: SingleChange[] = [];
  for (let left = count; left > 0; left -= 1) {
    const change = randomSingle(conf, strangers, random);
    if (!changes.some(({ member }) => member === change.member)) changes.push(change);
  }
  return { changes, transition, context };
}

function randomSingle(conf: ConfState, strangers: readonly MemberId[], random: SeededRandom): SingleChange {
  const { voters, learners } = conf;
  const mayAdd = voters.length < maxVoters;
  switch (random.below(6)) {
    case 0:
    case 1:
      if (mayAdd && strangers.length > 0) {
        return { type: random.oneIn(2) ? 'add-voter' : 'add-learner', member: random.pick(strangers) };
      }
      break;
    case 2:
    case 3:
      if (mayAdd && learners.length > 0) return { type: 'add-voter', member: random.pick(learners) };
      break;
    case 4:
      return { type: 'add-learner', member: random.pick(voters) };
    default:
      break;
  }
  return { type: 'remove', member: random.pick([...voters, ...learners]) };
}
