import { searchLimitMax } from '@conclave/center-api';
import { type Say } from '../../texts/texts.js';
import { type Group, type Hit } from './hit.js';

/** The number of results per group, at first and after each request for more. */
const limits = [8, 100, 1_000, searchLimitMax] as const;

export const [firstLimit] = limits;

export interface ResultLimit {
  readonly limit: number;
  readonly raise: () => void;
}

export function nextLimit(limit: number): number {
  return limits.find((each) => each > limit) ?? limit;
}

/** The last line of a group that has further results. */
export function moreHit(group: Group, { limit, raise }: ResultLimit, say: Say): Hit {
  const denial = limit < searchLimitMax ? undefined : say('searchNarrow');
  return { id: `more/${group}`, group, title: say('searchMore'), go: raise, isMore: true, denial };
}
