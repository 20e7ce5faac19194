import { type RebuiltPool, type RequestSample, workKindOf } from '@conclave/config-model';
import { buildOf, processOf } from '../../fleet/processes/identity.js';
import { durationOf, type Period } from './periods.js';
import { type Samples } from './request-probes.js';
import { type Counted, type Sampled } from './sampling.js';
import { burstMs } from './signals.js';
import { entriesOf, growthOf, sumOf, type Tally, tallyOf } from './tally.js';

const periodsMax = 150;

interface Totals {
  readonly at: number;
  /** By counter. */
  readonly tallies: ReadonlyMap<string, Tally>;
}

export interface CanaryHistory {
  readonly periods: Period[];
  /** All its periods together, including those that are no longer kept. */
  whole: Period;
  /** When the request began whose response ended the last period. */
  countedAt: number;
  /** What the others have served while the canary was silent. */
  others: Tally[];
  /** The pools that the change has rebuilt. */
  rebuilt: readonly RebuiltPool[];
}

/** The responses to one request for counts. Times are in milliseconds since the Unix epoch. */
export interface Round {
  readonly samples: Samples;
  readonly askedAt: number;
  readonly now: number;
  readonly changedAt: number;
}

/** Turns the totals that instances send into periods. An instance's first response only marks their beginning. */
export class RequestHistory {
  /** By role and process, so that a new canary's first period has no request from before the change. */
  private readonly totals = new Map<string, Totals>();
  private readonly canaries = new Map<string, CanaryHistory>();
  private readonly builds = new Map<string, Period[]>();

  /** The periods of a build's pooled canaries together. They show what each one is too quiet or short-lived for. */
  ofBuild(canary: Counted): readonly Period[] {
    return this.builds.get(buildOf(canary)) ?? [];
  }

  of(canary: Counted): CanaryHistory | undefined {
    return this.canaries.get(processOf(canary));
  }

  /** Forgets the canaries that have left the cohort, and the others that are no longer sampled. */
  retain(cohort: ReadonlySet<string>, sample: readonly Sampled[]): void {
    const others = new Set(sample.flatMap((group) => group.others.map((each) => keyOf('other', each))));
    for (const process of this.canaries.keys()) if (!cohort.has(process)) this.canaries.delete(process);
    for (const key of this.totals.keys()) if (!others.has(key) && !cohort.has(key)) this.totals.delete(key);
  }

  /** @returns the group's work since its last responses, or undefined if no canary has responded. */
  add(group: Sampled, pooled: readonly Counted[], round: Round): Period | undefined {
    const others = group.others.flatMap(
      (reader) =>
        this.growth(keyOf('other', reader), round.samples.get(processOf(reader)), round.now)?.tally ?? [],
    );
    const added = group.canaries.flatMap((canary) => {
      const isCold = canary.isNew === true && durationOf(this.of(canary)?.periods ?? []) < burstMs;
      const growth = this.addCanary(canary, others, round);
      return growth === undefined ? [] : { ...growth, canary, isCold };
    });
    if (added.length === 0) return undefined;
    const periodOf = (tallies: readonly Tally[]): Period => ({
      ms: Math.min(...added.map(({ ms }) => ms)),
      canary: sumOf(tallies),
      others: others.length === 0 ? undefined : sumOf(others),
    });
    // In a deployment, the first requests of one process after another would add up to a lasting failure.
    const shared = added
      .filter(({ canary }) => pooled.includes(canary))
      .map(({ tally, isCold }) => withoutKinds(tally, isCold ? ['probe', 'request', 'graphql'] : ['probe']));
    const { canary } = added[0]!;
    this.builds.set(buildOf(canary), [...this.ofBuild(canary), periodOf(shared)].slice(-periodsMax));
    return periodOf(added.map(({ tally }) => tally));
  }

  private addCanary(canary: Counted, others: readonly Tally[], round: Round): Growth | undefined {
    const history: CanaryHistory = this.of(canary) ?? {
      periods: [],
      whole: { ms: 0, canary: new Map(), others: undefined },
      countedAt: -Infinity,
      others: [],
      rebuilt: [],
    };
    this.canaries.set(processOf(canary), history);
    const samples = round.samples.get(processOf(canary));
    const isKnown = this.totals.has(keyOf('canary', canary));
    const growth = this.growth(keyOf('canary', canary), samples, round.now);
    if (isKnown && others.length > 0) history.others = [sumOf([...history.others, ...others])];
    if (growth === undefined) return undefined;
    const rebuilt = samples!
      .flatMap((sample) => sample.rebuilt ?? [])
      .filter(({ ageMs }) => ageMs <= round.now - round.changedAt);
    const tally = withQueriesOf(rebuilt, growth.tally);
    history.periods.push({ ms: growth.ms, canary: tally, others: history.others[0] });
    const { whole } = history;
    history.whole = { ...whole, ms: whole.ms + growth.ms, canary: sumOf([whole.canary, tally]) };
    history.periods.splice(0, history.periods.length - periodsMax);
    Object.assign(history, { countedAt: round.askedAt, others: [], rebuilt });
    return { ms: growth.ms, tally };
  }

  private growth(
    key: string,
    samples: readonly RequestSample[] | undefined,
    now: number,
  ): Growth | undefined {
    if (samples === undefined) return undefined;
    const before = this.totals.get(key);
    const tallies = new Map(samples.map((sample) => [sample.counter, tallyOf(entriesOf(sample))]));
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

function withoutKinds(tally: Tally, kinds: readonly string[]): Tally {
  return new Map([...tally].filter(([name]) => !kinds.includes(workKindOf(name))));
}

/** The queries of other pools say nothing about the change. */
function withQueriesOf(pools: readonly RebuiltPool[], tally: Tally): Tally {
  if (!tally.has('query')) return tally;
  const queries = [...tally].filter(([name]) => pools.some((pool) => pool.name === name));
  return new Map([...withoutKinds(tally, ['query']), ...tallyOf(queries)]);
}

function keyOf(role: Role, reader: Counted): string {
  return role === 'canary' ? processOf(reader) : `other ${processOf(reader)}`;
}
