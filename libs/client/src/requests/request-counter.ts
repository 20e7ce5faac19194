import {
  firstLatencyBucket,
  latencyBoundsMs,
  requestCountsLength,
  requestLimits,
  type RequestOutcome,
  requestOutcomes,
  type RequestPeriod,
  type RouteCounts,
} from '@conclave/config-model';

const snapshotEveryMs = 60_000;
const pastMs = 5 * 60_000;
/** The first requests with new values meet cold code and caches. As a baseline, they would hide a slow canary. */
const warmUpMs = 15_000;

export interface Route {
  readonly method: string;
  readonly template: string;
}

interface CountedRoute extends Route {
  readonly counts: number[];
}

interface Snapshot {
  readonly at: number;
  /** In the order of the routes, which only grow. */
  readonly counts: readonly (readonly number[])[];
}

/** Counts requests by route. Times are on one monotonic clock, in milliseconds. */
export class RequestCounter {
  private readonly unrouted = newRoute('', '');
  private readonly routes = [this.unrouted];
  private readonly byTemplate = new Map<string, CountedRoute[]>();
  private snapshots: readonly Snapshot[] = [];
  /** When the next snapshot is due. Undefined until a request begins the warm-up. */
  private snapshotAt: number | undefined;

  /** Counts a request that has begun at `startedAt`, and has a final response. */
  responded(route: Route | undefined, status: number, startedAt: number, now: number): void {
    const ms = now - startedAt;
    const counts = this.countsOf(route, now);
    counts[outcomeOf(status)]!++;
    let bucket = -1;
    while (ms > (latencyBoundsMs[bucket + 1] ?? Infinity)) bucket++;
    if (bucket >= 0) counts[firstLatencyBucket + bucket]!++;
  }

  /** Counts a request without its latency. */
  count(route: Route | undefined, outcome: RequestOutcome, now: number): void {
    this.countsOf(route, now)[outcome]!++;
  }

  /** The known route that a URL belongs to. The one with the fewest parameters takes precedence. */
  routeFor(method: string, url: string): Route | undefined {
    if (this.byTemplate.size === 0) return undefined;
    const segments = url.split('?', 1)[0]!.split('/');
    const parametersOf = ({ template }: Route): number => template.split(/\/[:*]/).length;
    return this.routes
      .filter((route) => route.method === method && matches(route.template.split('/'), segments))
      .sort((a, b) => parametersOf(a) - parametersOf(b))[0];
  }

  /** Requests that were served with other values are no baseline for the next change. */
  restartPast(): void {
    this.snapshots = [];
    this.snapshotAt = undefined;
  }

  read(period: RequestPeriod, now: number): readonly RouteCounts[] {
    const before = period === 'totals' ? [] : this.snapshots.find(({ at }) => now - at <= pastMs)?.counts;
    if (before === undefined) return [];
    return this.routes.flatMap(({ method, template, counts: totals }, index): RouteCounts[] => {
      const counts = totals.map((total, at) => total - (before[index]?.[at] ?? 0));
      const name = template === '' ? '' : `${method} ${template}`;
      return counts.some((count) => count > 0) ? [[name, counts]] : [];
    });
  }

  private countsOf(route: Route | undefined, now: number): number[] {
    if (now >= (this.snapshotAt ??= now + warmUpMs)) this.takeSnapshot(now);
    if (route === undefined) return this.unrouted.counts;
    const { method, template } = route;
    const known = this.byTemplate.get(template) ?? [];
    for (const each of known) if (each.method === method) return each.counts;
    if (this.routes.length > requestLimits.routes || template === '') return this.unrouted.counts;
    const added = newRoute(method, template);
    this.routes.push(added);
    this.byTemplate.set(template, [...known, added]);
    return added.counts;
  }

  private takeSnapshot(now: number): void {
    const snapshot = { at: now, counts: this.routes.map(({ counts }) => [...counts]) };
    this.snapshots = [...this.snapshots.filter(({ at }) => now - at <= pastMs), snapshot];
    this.snapshotAt = now + snapshotEveryMs;
  }
}

export function outcomeOf(status: number): RequestOutcome {
  if (status < 400) return requestOutcomes.ok;
  if (status < 500) return status === 404 ? requestOutcomes.notFound : requestOutcomes.clientError;
  return status === 503 ? requestOutcomes.unavailable : requestOutcomes.serverError;
}

function newRoute(method: string, template: string): CountedRoute {
  return { method, template, counts: Array.from({ length: requestCountsLength }, () => 0) };
}

function matches(template: readonly string[], segments: readonly string[]): boolean {
  return (
    template.length === segments.length &&
    template.every(
      (part, at) => part === segments[at] || ((part === '*' || part.startsWith(':')) && segments[at] !== ''),
    )
  );
}
