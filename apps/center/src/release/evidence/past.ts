import { type RequestRatio } from '@conclave/center-api';
import { type RequestCounts, requestOutcomes, type RequestSample, workKindOf } from '@conclave/config-model';
import { buildOf, nameOf } from '../../fleet/processes/identity.js';
import { type StoredPast } from '../../fleet/verdict/stored-requests.js';
import { bound, rateOf, sumOfRatios, worseFrom } from './rates.js';
import { type Counted } from './sampling.js';
import { failuresIn, serverErrors } from './signals.js';
import {
  entriesOf,
  isCall,
  isSum,
  noCounts,
  servedIn,
  sumBetween,
  sumOf,
  type Tally,
  tallyOf,
  totalOf,
} from './tally.js';

/** Bounds what a past adds to a row. Calls have their own limit, so that they displace no work. */
const namesMax = { work: 20, calls: 10 };
/** Less work is no baseline. */
export const pastMin = 10;
/** Less work proves only that most of it has succeeded. */
export const longPast = 100;
/** Below this rate, failures that an instance always has do not exempt it from the comparison. */
const failingRate = 0.25;
const failuresMin = 3;
/** Fewer probes may be the requests of a user. */
export const probesMin = 3;

/** The baseline of one instance, or of several together. */
export interface Past {
  readonly tally: Tally;
  readonly latest: ReadonlyMap<string, RequestRatio>;
  /** Only for one instance: its own past, which predicts the amount of its work. */
  readonly own?: StoredPast | undefined;
  readonly isFailing: boolean;
}

/** Keeps the names that failed most. The others are compared with the past of their whole kind. */
export function storedPast(
  { app, instance, build }: Pick<Counted, 'app' | 'instance' | 'build'>,
  samples: readonly RequestSample[],
): StoredPast {
  const failed = (counts: RequestCounts): number => totalOf(counts) - counts[requestOutcomes.ok]!;
  const tally = tallyOf(samples.flatMap(entriesOf));
  const latest = tallyOf(samples.flatMap((sample) => sample.latest ?? []));
  const named = [...tally]
    .filter(([name]) => !isSum(name))
    .sort(([, a], [, b]) => failed(b) - failed(a) || totalOf(b) - totalOf(a));
  const routes = [
    ...[...tally].filter(([name]) => isSum(name)),
    ...named.filter(([name]) => !isCall(name)).slice(0, namesMax.work),
    ...named.filter(([name]) => isCall(name)).slice(0, namesMax.calls),
  ];
  return {
    app,
    instance,
    build: build?.slice(0, 200),
    routes,
    ms: Math.max(0, ...samples.map(({ ms = 0 }) => ms)) || undefined,
    latest: routes
      .map(([name]) => [name, failuresIn(latest.get(name))] as const)
      .filter(([name, { affected }]) => affected > 0 || isSum(name) || isCall(name)),
    isFailing: wasFailing(tally, latest) || undefined,
  };
}

/** The pasts of the sampled canaries, and the longest other one of each of their builds, which new processes need. */
export function mergedPasts(
  known: readonly StoredPast[],
  added: readonly StoredPast[],
  sampled: readonly Counted[],
): readonly StoredPast[] {
  const byName = new Map(known.map((past) => [nameOf(past), past]));
  for (const past of added) {
    const earlier = byName.get(nameOf(past));
    const isPredecessor = earlier !== undefined && buildOf(earlier) === buildOf(past);
    if (!isPredecessor || workIn(past) >= Math.min(workIn(earlier), longPast)) byName.set(nameOf(past), past);
  }
  const own = sampled.flatMap((canary) => byName.get(nameOf(canary)) ?? []);
  const former = [...byName.values()]
    .filter((past) => !own.includes(past))
    .sort((a, b) => workIn(b) - workIn(a));
  const builds = [...new Set(sampled.map(buildOf))];
  return [...own, ...builds.flatMap((build) => former.find((past) => buildOf(past) === build) ?? [])];
}

export function workIn({ routes }: StoredPast): number {
  return totalOf(servedIn(new Map(routes)));
}

/** True when a probe or much of the latest work has failed, or some of it has just begun to. */
function wasFailing(tally: Tally, latest: Tally): boolean {
  const troubleIn = (counts = noCounts): RequestRatio => ({
    affected: sumBetween(counts, requestOutcomes.unavailable, requestOutcomes.overdue + 1),
    total: totalOf(counts),
  });
  return [...latest].some(([name, counts]) => {
    const [now, all] = [troubleIn(counts), troubleIn(tally.get(name))];
    if (workKindOf(name) === 'probe') return now.affected > 0;
    if (now.affected < failuresMin) return false;
    if (isSum(name) && rateOf(now) >= failingRate) return true;
    const earlier = { affected: Math.max(0, all.affected - now.affected), total: all.total - now.total };
    return earlier.total >= pastMin && bound(now, -2) >= worseFrom(rateOf(earlier), serverErrors.minEffect);
  });
}

/** The stored pasts of one change. */
export class Pasts {
  private readonly byName: ReadonlyMap<string, StoredPast>;
  private readonly failingBuilds: ReadonlySet<string>;

  constructor(private readonly stored: readonly StoredPast[] = []) {
    this.byName = new Map(stored.map((past) => [nameOf(past), past]));
    const isMostlyFailing = (past: StoredPast): boolean => {
      const working = this.ofBuild(past).filter(({ routes }) => routes.some(([name]) => !isCall(name)));
      return 2 * working.filter(({ isFailing }) => isFailing).length > working.length;
    };
    this.failingBuilds = new Set(stored.filter(isMostlyFailing).map(buildOf));
  }

  has(instance: Pick<Counted, 'app' | 'instance'>): boolean {
    return this.byName.has(nameOf(instance));
  }

  /** An instance can have missed an outage by chance, or not have been sampled, so most of its build count for it too. */
  wasFailing(instance: Pick<Counted, 'app' | 'instance' | 'build'>): boolean {
    return this.byName.get(nameOf(instance))?.isFailing === true || this.failingBuilds.has(buildOf(instance));
  }

  /** The past of these instances together. Undefined if they have none. */
  of(instances: readonly Counted[]): Past | undefined {
    const pasts = [...new Set(instances.flatMap((each) => this.sourcesOf(each)))];
    if (pasts.length === 0) return undefined;
    const latest = new Map<string, RequestRatio>();
    for (const [name, ratio] of pasts.flatMap((past) => past.latest ?? []))
      latest.set(name, sumOfRatios([latest.get(name), ratio]));
    return {
      tally: tallyOfPasts(pasts),
      latest,
      own: instances.length === 1 ? pasts.find((past) => nameOf(past) === nameOf(instances[0]!)) : undefined,
      isFailing: instances.some((each) => each.wasFailing === true || this.wasFailing(each)),
    };
  }

  /** How often its probes passed, by the lowest rate among its pasts. 0 without regular probes. */
  probesPerMs(instance: Counted): number {
    const rates = this.sourcesOf(instance).map(({ routes, ms = Infinity }) => {
      const { affected, total } = failuresIn(new Map(routes).get('probe'));
      return total - affected < probesMin ? 0 : (total - affected) / ms;
    });
    return rates.length === 0 ? 0 : Math.min(...rates);
  }

  ofApp(app: string): Tally {
    return tallyOfPasts(this.stored.filter((past) => past.app === app));
  }

  /** A new or quiet process takes the past of its build. An older one that was not sampled may have been failing alone. */
  private sourcesOf(instance: Counted): readonly StoredPast[] {
    const own = this.byName.get(nameOf(instance));
    if (own === undefined) return instance.isNew === true ? this.ofBuild(instance) : [];
    const isSameBuild = buildOf(own) === buildOf(instance);
    const isEnough = instance.isNew !== true && workIn(own) >= longPast;
    return own.build === undefined || (isSameBuild && isEnough) ? [own] : this.ofBuild(instance);
  }

  private ofBuild(instance: Pick<Counted, 'app' | 'build'>): readonly StoredPast[] {
    const build = buildOf(instance);
    return this.stored.filter((past) => buildOf(past) === build);
  }
}

function tallyOfPasts(pasts: readonly StoredPast[]): Tally {
  return sumOf(pasts.map(({ routes }) => new Map(routes)));
}
