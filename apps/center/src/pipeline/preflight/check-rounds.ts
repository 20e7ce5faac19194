import { hasResponded, type Round, type Verdicts } from './check-exchange.js';
import { type InstanceGroup } from './instance-groups.js';

const firstRoundMs = 2_000;
const secondRoundMs = 3_000;

export function firstRound(groups: readonly InstanceGroup[]): Round {
  return { targets: groups.flatMap(({ targets }) => targets), waitMs: firstRoundMs };
}

/**
 * Asks the reserves of the groups that have no final verdict.
 *
 * @param canBlock true when a rejection would block the release. Slow validators then get more time, even without reserves.
 */
export function secondRound(
  groups: readonly InstanceGroup[],
  verdicts: Verdicts,
  canBlock: boolean,
): Round | undefined {
  const isOpen = (known: Verdicts, { targets, reserves }: InstanceGroup): boolean =>
    targets.length > 0 && ![...targets, ...reserves].some((target) => hasResponded(known, target));
  const open = groups.filter((group) => isOpen(verdicts, group));
  const reserves = open.flatMap((group) => group.reserves);
  const isFollowUpDue = open.some(({ targets }) => targets.some(({ name }) => verdicts.has(name)));
  if (open.length === 0 || (reserves.length === 0 && !canBlock && !isFollowUpDue)) return undefined;
  return {
    targets: reserves,
    waitMs: secondRoundMs,
    isDone: (known) => !open.some((group) => isOpen(known, group)),
  };
}
