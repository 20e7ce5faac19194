import { type RequestSample } from '@conclave/config-model';
import { processOf } from '../cohort.js';
import { type Reader } from '../readers.js';
import { type Period } from './comparison.js';
import { type StoredPoint } from './evidence.js';
import { type Samples } from './request-probes.js';
import { type Sampled } from './sampling.js';
import { allRoutes, growthOf, noCounts, plus, sumOf, type Tally, tallyOf } from './tally.js';

const periodsMax = 150;

interface Totals {
  readonly at: number;
  /** By counter. */
  readonly tallies: ReadonlyMap<string, Tally>;
}

export interface CanaryHistory {
  readonly periods: Period[];
  /** When the request began whose response ended the last period. */
  countedAt: number;
  /** What the others have served while the canary was silent. */
  others: Tally[];
}

/** Turns the totals that instances send into periods. An instance's first response only marks their beginning. */
export class RequestHistory {
  /** By role and process, so that a new canary's first period has no request from before the change. */
  private readonly totals = new Map<string, Totals>();
  private readonly canaries = new Map<string, CanaryHistory>();

  of(canary: Reader): CanaryHistory | undefined {
    return this.canaries.get(processOf(canary));
  }

  /** Forgets the canaries that have left the cohort, and the others that are no longer sampled. */
  retain(cohort: ReadonlySet<string>, sample: readonly Sampled[]): void {
    const others = new Set(sample.flatMap((group) => group.others.map((each) => keyOf('other', each))));
    for (const process of this.canaries.keys()) if (!cohort.has(process)) this.canaries.delete(process);
    for (const key of this.totals.keys()) if (!others.has(key) && !cohort.has(key)) this.totals.delete(key);
  }

  /** @returns the group's requests since its last responses, or undefined if no canary has responded. */
  add(group: Sampled, samples: Samples, askedAt: number, now: number): StoredPoint | undefined {
    const growthIn = (role: Role, reader: Reader): Growth | undefined =>
      this.growth(keyOf(role, reader), samples.get(processOf(reader)), now);
    const others = group.others.flatMap((reader) => growthIn('other', reader)?.tally ?? []);
    const served = group.canaries.flatMap((reader) => {
      const history = this.of(reader) ?? { periods: [], countedAt: -Infinity, others: [] };
      this.canaries.set(processOf(reader), history);
      const isKnown = this.totals.has(keyOf('canary', reader));
      const growth = growthIn('canary', reader);
      if (isKnown && others.length > 0) history.others = [sumOf([...history.others, ...others])];
      if (growth === undefined) return [];
      history.periods.push({ ms: growth.ms, canary: growth.tally, others: history.others[0] });
      history.periods.splice(0, history.periods.length - periodsMax);
      Object.assign(history, { countedAt: askedAt, others: [] });
      return growth.tally;
    });
    const countsOf = (tallies: readonly Tally[]): StoredPoint['others'] =>
      tallies.reduce((sum, tally) => plus(sum, tally.get(allRoutes)), noCounts);
    return served.length === 0
      ? undefined
      : { at: now, canaries: countsOf(served), others: countsOf(others) };
  }

  private growth(
    key: string,
    samples: readonly RequestSample[] | undefined,
    now: number,
  ): Growth | undefined {
    if (samples === undefined) return undefined;
    const before = this.totals.get(key);
    const tallies = new Map(samples.map(({ counter, routes }) => [counter, tallyOf(routes)]));
    this.totals.set(key, { at: now, tallies });
    if (before === undefined) return undefined;
    const grown = [...tallies].flatMap(([counter, tally]) => {
      const earlier = before.tallies.get(counter);
      return earlier === undefined ? [] : growthOf(earlier, tally);
    });
    return { ms: Math.max(0, now - before.at), tally: sumOf(grown) };
  }
}

type Role = 'canary' | 'other';

interface Growth {
  readonly ms: number;
  readonly tally: Tally;
}

function keyOf(role: Role, reader: Reader): string {
  return role === 'canary' ? processOf(reader) : `other ${processOf(reader)}`;
}
