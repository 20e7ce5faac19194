import {
  type CountedKind,
  firstLatencyBucket,
  latencyBoundsMs,
  otherCalls,
  requestCountsLength,
  requestLimits,
  type RequestOutcome,
  requestOutcomes,
  type RequestPeriod,
  type RequestSample,
  type RouteCounts,
  workKindOf,
} from '@conclave/config-model';
import { type RecordedKind } from '../base/request-source.js';
import { CountHistory } from './count-history.js';
import { type Totals } from './totals.js';

export interface Route {
  readonly method: string;
  readonly template: string;
}

interface CountedRoute extends Route {
  readonly counts: number[];
}

/** Counts requests by route, and other work and outgoing calls by name. Times are on one monotonic clock, in milliseconds. */
export class RequestCounter {
  private readonly rows: RouteCounts[] = [];
  private readonly history = new CountHistory(() => this.copyTotals());
  private readonly unrouted = this.addRow('');
  private readonly routes: CountedRoute[] = [];
  private readonly byTemplate = new Map<string, CountedRoute[]>();
  /** Each kind has its own limit of names. */
  private readonly work = new Map<CountedKind, Map<string, number[]>>();
  private readonly passedProbes = new Set<string>();
  private readonly probePauses = new Set<symbol>();
  /** Calls have their own history, so that they change neither the period nor the errors of the other baselines. */
  private calls: RequestCounter | undefined;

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

  finished(kind: RecordedKind | 'probe', name: string, hasFailed: boolean, now: number): void {
    this.countWork(kind, name, hasFailed ? requestOutcomes.serverError : requestOutcomes.ok, now);
  }

  rejected(kind: RecordedKind, name: string, now: number): void {
    this.countWork(kind, name, requestOutcomes.clientError, now);
  }

  /** @param key the config key that has the call's address. */
  called(key: string | undefined, hasFailed: boolean, now: number): void {
    this.calls ??= new RequestCounter();
    this.calls.countWork('call', key ?? '', requestOutcomes[hasFailed ? 'clientError' : 'ok'], now);
  }

  /** A starting application fails its probes on purpose, so each one counts from its first pass. */
  probed(name: string, hasFailed: boolean, now: number): void {
    if (this.probePauses.size > 0) return;
    if (!hasFailed) this.passedProbes.add(name);
    if (this.passedProbes.has(name)) this.finished('probe', name, hasFailed, now);
  }

  /** After the result is called, each probe counts from its next pass. */
  pauseProbes(): () => void {
    const pause = Symbol('pause');
    this.probePauses.add(pause);
    this.passedProbes.clear();
    return () => this.probePauses.delete(pause);
  }

  /** Call it when the values of the application change. */
  noteChange(now: number): void {
    this.history.noteChange(now);
    this.calls?.noteChange(now);
  }

  sample(period: RequestPeriod, now: number): Omit<RequestSample, 'counter'> {
    const { work: called, latest: latestCalls = [] } = this.calls?.sample(period, now) ?? {};
    const calls = called && { calls: called.map(asCall) };
    if (period === 'totals') return { ...byKind(this.named(this.copyTotals())), ...calls };
    const { counts, ms, latest } = this.history.baseline(now);
    return {
      ...byKind(this.named(counts)),
      ...calls,
      ms,
      latest: [...this.named(latest), ...latestCalls.map(asCall)],
    };
  }

  private copyTotals(): Totals {
    return this.rows.map(([, counts]) => [...counts]);
  }

  /** Leaves out the names without work. */
  private named(totals: Totals): readonly RouteCounts[] {
    return totals.flatMap((counts, row): RouteCounts[] =>
      counts.some((count) => count > 0) ? [[this.rows[row]![0], counts]] : [],
    );
  }

  private countsOf(route: Route | undefined, now: number): number[] {
    this.history.advance(now);
    if (route === undefined) return this.unrouted;
    const { method, template } = route;
    const known = this.byTemplate.get(template) ?? [];
    for (const each of known) if (each.method === method) return each.counts;
    if (this.routes.length >= requestLimits.routes || template === '') return this.unrouted;
    // An HTTP/2 client can send any method, including the name of another kind of work.
    if (workKindOf(method) !== 'request') return this.unrouted;
    const added = { method, template, counts: this.addRow(`${method} ${template}`) };
    this.routes.push(added);
    this.byTemplate.set(template, [...known, added]);
    return added.counts;
  }

  private countWork(kind: CountedKind, name: string, outcome: RequestOutcome, now: number): void {
    this.history.advance(now);
    const counts = this.work.get(kind)?.get(name) ?? this.addWork(kind, name);
    counts[outcome]!++;
  }

  /** A long name is dropped, because redaction would not find a truncated secret. */
  private addWork(kind: CountedKind, name: string): number[] {
    const names = this.work.get(kind) ?? new Map([['', this.addRow(kind)]]);
    this.work.set(kind, names);
    const fullName = `${kind} ${name}`;
    const fits = names.size <= requestLimits.namesPerKind && fullName.length <= requestLimits.routeLength;
    if (name === '' || !fits) return names.get('')!;
    const counts = this.addRow(fullName);
    names.set(name, counts);
    return counts;
  }

  private addRow(name: string): number[] {
    const counts = Array.from({ length: requestCountsLength }, () => 0);
    this.rows.push([name, counts]);
    return counts;
  }
}

export function outcomeOf(status: number): RequestOutcome {
  if (status < 400) return requestOutcomes.ok;
  if (status < 500) return status === 404 ? requestOutcomes.notFound : requestOutcomes.clientError;
  return status === 503 ? requestOutcomes.unavailable : requestOutcomes.serverError;
}

function asCall([name, counts]: RouteCounts): RouteCounts {
  return [name === 'call' ? otherCalls : name, counts];
}

function byKind(rows: readonly RouteCounts[]): Pick<RequestSample, 'routes' | 'work'> {
  return {
    routes: rows.filter(([name]) => workKindOf(name) === 'request'),
    work: rows.filter(([name]) => workKindOf(name) !== 'request'),
  };
}

function matches(template: readonly string[], segments: readonly string[]): boolean {
  return (
    template.length === segments.length &&
    template.every(
      (part, at) => part === segments[at] || ((part === '*' || part.startsWith(':')) && segments[at] !== ''),
    )
  );
}
