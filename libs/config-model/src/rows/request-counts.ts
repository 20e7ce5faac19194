import { type ConfigValue, isTree } from '../value.js';

/** The capability of an instance that responds to a check with the counts of its HTTP requests. */
export const requestsCapability = 'requests';

/**
 * What an instance counts. Except for a request, a name is the kind, a space and what the application has declared, such
 * as `job mail` or `probe /health`. The kind alone has the work without a name. `custom` is recorded by the application.
 */
export const workKinds = ['request', 'job', 'message', 'graphql', 'query', 'custom', 'probe'] as const;

export type WorkKind = (typeof workKinds)[number];

/** An outgoing call is no work of its own. Its name has the config key of its address, such as `call PAYMENT_URL`. */
export type CountedKind = WorkKind | 'call';

const countedKinds: readonly CountedKind[] = [...workKinds, 'call'];

/** The name of the calls whose address is in no config key. */
export const otherCalls = 'call (other)';

export function workKindOf(name: string): CountedKind {
  const [first] = name.split(' ', 1);
  return countedKinds.find((kind) => kind === first) ?? 'request';
}

/** How a request has ended, as its position in {@link RequestCounts}. The first five have a response. */
export const requestOutcomes = {
  ok: 0,
  notFound: 1,
  /** Any other 4xx. */
  clientError: 2,
  unavailable: 3,
  serverError: 4,
  reset: 5,
  overdue: 6,
} as const;

export type RequestOutcome = (typeof requestOutcomes)[keyof typeof requestOutcomes];

/** The lower bounds of the latency buckets, which follow the outcomes. Faster responses are in no bucket. */
export const latencyBoundsMs: readonly number[] = [30, 60, 100, 200, 300, 600, 1_000, 2_000, 3_000];
export const firstLatencyBucket = 7;
export const requestCountsLength = firstLatencyBucket + latencyBoundsMs.length;
/** A request without a response is overdue after this time. */
export const overdueMs = 10_000;
export const requestLimits = {
  routes: 100,
  routeLength: 120,
  samples: 64,
  namesPerKind: 50,
  finishedNames: 20,
  errorCodes: 5,
  errorCodeLength: 48,
} as const;
/** Each kind also has a row without a name. */
const routeRowsMax = requestLimits.routes + 1;
const callRowsMax = requestLimits.namesPerKind + 1;
const workRowsMax = (workKinds.length - 1) * (requestLimits.namesPerKind + 1);

/** The number of requests with each outcome, and then in each latency bucket. */
export type RequestCounts = readonly number[];

/** A method and a template, such as `GET /orders/:id`. The empty name has the requests without a known route. */
export type RouteCounts = readonly [route: string, counts: RequestCounts];

/** `totals` never decrease, so a lost response loses no count. `recent` covers up to 5 minutes. */
export const requestPeriods = ['totals', 'recent'] as const;

export type RequestPeriod = (typeof requestPeriods)[number];

/** The requests of one process. */
export interface RequestSample {
  /** Differs between processes, because their totals begin at zero. */
  readonly counter: string;
  readonly routes: readonly RouteCounts[];
  /** All other kinds, as `ok`, `clientError` or `serverError`. */
  readonly work?: readonly RouteCounts[] | undefined;
  /** Outgoing calls, as `ok` or `clientError`. They are not in `work`. */
  readonly calls?: readonly RouteCounts[] | undefined;
  /** For `recent`: the time that the counts cover. */
  readonly ms?: number | undefined;
  /** For `recent`: the routes, other work and calls of the last {@link latestWorkMs}. */
  readonly latest?: readonly RouteCounts[] | undefined;
  /** For `totals`: the pools that a change of values has rebuilt. */
  readonly rebuilt?: readonly RebuiltPool[] | undefined;
}

/** An instance whose work was failing in this time before a release was not sound. */
export const latestWorkMs = 15_000;

/** A pool's queries test only a release that has rebuilt it. */
export interface RebuiltPool {
  /** The name of its work, such as `query orders`. */
  readonly name: string;
  /** The time since the last rebuild. */
  readonly ageMs: number;
  /** The number of failed queries since then, by error code. */
  readonly errorCodes: Readonly<Record<string, number>>;
}

/** Instances are not trusted: it drops what is malformed, and bounds the rest. */
export function requestSamplesOf(list: ConfigValue | undefined): readonly RequestSample[] | undefined {
  if (!isList(list)) return undefined;
  const samples = list.slice(0, requestLimits.samples).filter(isTree);
  return samples.flatMap(({ counter, routes, work, calls, ms, latest, rebuilt }) => {
    if (typeof counter !== 'string' || !isList(routes)) return [];
    return {
      counter: counter.slice(0, 64),
      routes: routes.slice(0, routeRowsMax).flatMap(routeCountsOf),
      ...(isList(work) && { work: work.slice(0, workRowsMax).flatMap(routeCountsOf).filter(isKnownWork) }),
      ...(isList(calls) && { calls: calls.slice(0, callRowsMax).flatMap(routeCountsOf).filter(isCall) }),
      ...(isCount(ms) && { ms }),
      ...(isList(latest) && {
        latest: latest.slice(0, routeRowsMax + workRowsMax + callRowsMax).flatMap(routeCountsOf),
      }),
      ...(isList(rebuilt) && {
        rebuilt: rebuilt.slice(0, requestLimits.namesPerKind).flatMap(rebuiltPoolOf),
      }),
    };
  });
}

/** Like {@link requestSamplesOf}, for the work in a task's last report. */
export function finishedWorkOf(list: ConfigValue | undefined): {
  readonly finishedWork?: readonly RouteCounts[];
} {
  if (!isList(list)) return {};
  return {
    finishedWork: list.slice(0, requestLimits.finishedNames).flatMap(routeCountsOf).filter(isKnownWork),
  };
}

/** A kind from a later version must not count as a request. */
function isKnownWork([name]: RouteCounts): boolean {
  return workKindOf(name) !== 'request';
}

function isCall([name]: RouteCounts): boolean {
  return workKindOf(name) === 'call';
}

function rebuiltPoolOf(pool: ConfigValue): readonly RebuiltPool[] {
  const { name, ageMs, errorCodes = {} } = isTree(pool) ? pool : {};
  if (typeof name !== 'string' || !isCount(ageMs) || !isTree(errorCodes)) return [];
  const codes = Object.entries(errorCodes)
    .slice(0, requestLimits.errorCodes)
    .flatMap(([code, count]) =>
      isCount(count) ? [[printable(code, requestLimits.errorCodeLength), count] as const] : [],
    );
  return [{ name: printable(name, requestLimits.routeLength), ageMs, errorCodes: Object.fromEntries(codes) }];
}

function routeCountsOf(row: ConfigValue): readonly RouteCounts[] {
  const [route, given] = Array.isArray(row) ? (row as readonly unknown[]) : [];
  if (typeof route !== 'string' || !Array.isArray(given)) return [];
  // Later versions may append counts.
  const counts = (given as readonly unknown[]).slice(0, requestCountsLength);
  if (counts.length < requestCountsLength || !counts.every(isCount)) return [];
  return [[printable(route, requestLimits.routeLength), counts]];
}

/** Names reach terminals. */
function printable(name: string, length: number): string {
  return name.slice(0, length).replace(/[\p{Cc}\p{Cf}]/gu, '\uFFFD');
}

function isList(value: ConfigValue | undefined): value is readonly ConfigValue[] {
  return Array.isArray(value);
}

function isCount(value: unknown): value is number {
  return Number.isSafeInteger(value) && (value as number) >= 0;
}
