import { type PassedChecks, type RebuiltPool } from '@conclave/config-model';
import { processOf } from '../../fleet/processes/identity.js';
import {
  type AppPoints,
  type StoredFinding,
  type StoredPoint,
  type StoredRequests,
} from '../../fleet/verdict/stored-requests.js';
import { type CenterClock } from '../../platform/runtime/runtime.js';
import { compareRequests } from './comparison.js';
import { missingIn } from './lost-work.js';
import { Pasts } from './past.js';
import { affectedBy, type Difference, type Period } from './periods.js';
import { RequestHistory, type Round } from './request-history.js';
import { type RequestProbes } from './request-probes.js';
import { type Change, type Counted, type Sampled } from './sampling.js';
import { joined, strengthOf, withFindings, withPoint } from './stored-evidence.js';
import { allRoutes, noCounts, servedIn, sumOf, type Tally, totalOf } from './tally.js';
import { workSummary } from './work-summary.js';

/** Decisions come once a second, a little early or late. */
const intervalMs = { min: 1_900, max: 60_000 };
/** The interval grows with the age of the step, so that a gray release that waits for days writes little. */
const roundsPerAge = 30;
/** How long a suspicion can delay the end of a bake. */
const extensionMs = 30_000;
/** Each write of the row fails a user's promotion that is in its preflight, which then begins again. */
const unsavedMs = 8_000;
const errorCodesMax = 5;

/** What the end of a bake waits for. */
export interface Outstanding {
  /** A canary that has not responded to a whole request for its counts. */
  readonly silent?: Counted | undefined;
}

/** Collects and compares the counts of one change during one term of a driver. At most one round runs. */
export class RequestWatch {
  private readonly history = new RequestHistory();
  private findings: readonly StoredFinding[] = [];
  /** By app. The row may not have them yet. */
  private readonly points = new Map<string, readonly StoredPoint[]>();
  /** By app: all that this watch has counted, and what had been stored before. */
  private readonly counted = new Map<string, Tally>();
  private earlier: readonly AppPoints[] | undefined;
  private readonly checks = new Map<string, PassedChecks>();
  private isSuspicious = false;
  private isAsking = false;
  private askedAt = -Infinity;
  private silent: readonly string[] = [];
  private bakeEndedAt: number | undefined;
  private failure: { readonly error: unknown } | undefined;

  constructor(
    private readonly probes: Pick<RequestProbes, 'totals'>,
    private readonly clock: CenterClock,
  ) {}

  /** True while a signal looks worse, but not yet clearly or for long enough. */
  get hasSuspicion(): boolean {
    return this.isSuspicious;
  }

  periodsOf(canary: Counted): readonly Period[] {
    return this.history.of(canary)?.periods ?? [];
  }

  /** The row's evidence, with what has been collected since it was written. @throws the error of a failed round. */
  evidence(stored: StoredRequests | undefined): StoredRequests | undefined {
    const { failure } = this;
    this.failure = undefined;
    if (failure !== undefined) throw failure.error;
    this.earlier ??= stored?.apps ?? [];
    if (this.points.size === 0) return stored;
    let apps = stored?.apps ?? [];
    for (const [app, collected] of this.points) {
      // So a write with an unknown outcome counts no request twice.
      const storedAt = apps.find((each) => each.app === app)?.points.at(-1)?.at ?? -Infinity;
      const unsaved = collected.filter(({ at }) => at > storedAt);
      this.points.set(app, unsaved);
      if (unsaved.length > 0) apps = withPoint(apps, app, unsaved.reduce(joined));
    }
    const pasts = new Pasts(stored?.pasts);
    return {
      ...stored,
      apps: apps.map((each) => this.summarized(each, pasts)),
      findings: withFindings(stored?.findings ?? [], this.findings),
    };
  }

  /** A finding keeps the counts with which it was found. This gives it those of its instance's whole time with the change. */
  recounted(finding: StoredFinding, { sample, stored }: Change): StoredFinding {
    const { app, instance, route = allRoutes } = finding;
    const canary = sample
      .flatMap((group) => group.canaries)
      .find((each) => each.app === app && each.instance === instance);
    const whole = canary && this.history.of(canary)?.whole;
    if (canary === undefined || whole === undefined) return finding;
    const own = new Pasts(stored?.pasts).of([canary])?.own;
    const ratio =
      finding.signal === 'lost-traffic'
        ? own && missingIn([whole], route, own)
        : affectedBy(finding, [whole]);
    // An earlier driver or process may have counted more.
    return ratio !== undefined && ratio.affected >= finding.canary.affected
      ? { ...finding, canary: ratio }
      : finding;
  }

  /** True when the evidence is worth a write of its own. */
  isDue(stored: StoredRequests | undefined, current: StoredRequests | undefined): boolean {
    const strengthsOf = (evidence?: StoredRequests): string =>
      (evidence?.findings ?? []).map(strengthOf).join();
    if (strengthsOf(stored) !== strengthsOf(current)) return true;
    const shown = new Set(current?.apps?.map(({ app }) => app));
    return [...this.points].some(([app, unsaved]) => shown.has(app) && spanOf(unsaved) >= unsavedMs);
  }

  /** Undefined once every sampled canary has sent counts after the bake, and no signal is still open. */
  outstanding({ sample, stored }: Change): Outstanding | undefined {
    const canaries = sample.flatMap((group) => group.canaries);
    if (canaries.length === 0) return undefined;
    const { bakeEndedAt } = this;
    if (bakeEndedAt === undefined) return {};
    const late = canaries.filter((each) => (this.history.of(each)?.countedAt ?? -Infinity) < bakeEndedAt);
    if (late.length > 0 && stored?.accepted?.includes('no-counts') !== true)
      return { silent: late.find((each) => this.silent.includes(processOf(each))) };
    return this.isSuspicious && this.clock.wall() - bakeEndedAt < extensionMs ? {} : undefined;
  }

  /** Begins a round if one is due. It runs next to the decisions. */
  follow(change: Change): void {
    const now = this.clock.wall();
    this.bakeEndedAt = change.isBaked ? (this.bakeEndedAt ?? now) : undefined;
    const age = now - change.stepBeganAt;
    const isUrgent = this.isSuspicious || this.bakeEndedAt !== undefined;
    const everyMs = Math.min(intervalMs.max, Math.max(intervalMs.min, isUrgent ? 0 : age / roundsPerAge));
    const isDue = Math.abs(now - this.askedAt) >= everyMs || this.askedAt < (this.bakeEndedAt ?? -Infinity);
    if (this.isAsking) return;
    const canaries = change.sample.flatMap((group) => group.canaries);
    const needsMore = (canary: Counted): boolean => {
      const history = this.history.of(canary);
      const isFirst = history?.periods.length === 0 && !this.silent.includes(processOf(canary));
      return history === undefined || (isFirst && this.bakeEndedAt !== undefined);
    };
    if (canaries.length === 0 || !(isDue || canaries.some(needsMore))) return;
    this.history.retain(change.processes, change.sample);
    this.isAsking = true;
    this.askedAt = now;
    this.round(change)
      .catch((error: unknown) => (this.failure = { error }))
      .finally(() => (this.isAsking = false));
  }

  private async round({ env, sample, stored, beganAt }: Change): Promise<void> {
    const canaries = sample.flatMap((group) => group.canaries);
    const others = sample.flatMap((group) => group.others);
    const samples = await this.probes.totals(env, canaries, others);
    const round = { samples, askedAt: this.askedAt, now: this.clock.wall(), changedAt: beganAt };
    this.silent = canaries.map(processOf).filter((process) => !samples.has(process));
    const pasts = new Pasts(stored?.pasts);
    for (const group of sample) this.count(group, pasts, round);
    const suspicions = sample.map((group) => this.compare(group, pasts, canaries, stored?.changedCalls));
    // Without a comparison, this round cannot end a suspicion.
    const isIncomplete = others.some((other) => !samples.has(processOf(other)));
    this.isSuspicious = suspicions.includes(true) || (isIncomplete && this.isSuspicious);
  }

  private count(group: Sampled, pasts: Pasts, round: Round): void {
    const period = this.history.add(group, pooledOf(group, pasts), round);
    if (period !== undefined) this.note(group, period, round.now);
  }

  /** Compares each canary, and then the failures of all together. @returns true for a suspicion beyond the findings. */
  private compare(
    group: Sampled,
    pasts: Pasts,
    allCanaries: readonly Counted[],
    changedCalls: StoredRequests['changedCalls'],
  ): boolean {
    const { app, canaries } = group;
    const pooled = pooledOf(group, pasts);
    const suspected = canaries.flatMap((canary) => {
      const peers = allCanaries
        .filter((each) => each.app === app && each !== canary)
        .map((each) => this.periodsOf(each));
      const comparison = compareRequests(this.periodsOf(canary), pasts.of([canary]), { changedCalls, peers });
      this.record(comparison.differences, canary.instance, [canary]);
      return comparison.suspected;
    });
    if (pooled.length > 1 || pooled[0]?.isNew === true) {
      const comparison = compareRequests(this.history.ofBuild(pooled[0]!), pasts.of(pooled));
      const isFailure = ({ signal }: Difference): boolean => signal === 'server-errors';
      this.record(comparison.differences.filter(isFailure), '', pooled);
      suspected.push(...comparison.suspected.filter(isFailure));
    }
    const isDecided = (open: Difference): boolean =>
      this.findings.some(
        (each) => each.app === app && each.signal === open.signal && strengthOf(each) >= strengthOf(open),
      );
    return !suspected.every(isDecided);
  }

  private record(differences: readonly Difference[], instance: string, canaries: readonly Counted[]): void {
    const pools = canaries.flatMap((canary) => this.history.of(canary)?.rebuilt ?? []);
    const found = differences.map((difference) => ({
      ...difference,
      app: canaries[0]!.app,
      instance,
      errorCodes: difference.signal === 'server-errors' ? errorCodesOf(pools) : undefined,
    }));
    this.findings = withFindings(this.findings, found);
  }

  /** Of the periods without work, only an app's first becomes a point. */
  private note({ app, canaries }: Sampled, { canary, others }: Period, at: number): void {
    this.counted.set(app, sumOf([this.counted.get(app) ?? new Map(), canary]));
    for (const { checks } of canaries)
      if (checks) this.checks.set(app, { ...this.checks.get(app), ...checks });
    const point = { at, canaries: servedIn(canary), others: others ? servedIn(others) : noCounts };
    const known = this.points.get(app);
    if (known === undefined || totalOf(point.canaries) + totalOf(point.others) > 0)
      this.points.set(app, [...(known ?? []), point].slice(-1_000));
  }

  private summarized(stored: AppPoints, pasts: Pasts): AppPoints {
    const { app } = stored;
    const counted = this.counted.get(app);
    if (counted === undefined) return stored;
    const past = pasts.ofApp(app);
    return {
      ...stored,
      before: totalOf(servedIn(past)) > 0 ? servedIn(past) : undefined,
      work: workSummary(this.earlier?.find((each) => each.app === app)?.work ?? [], counted, past),
      checks: this.checks.get(app) ?? stored.checks,
    };
  }
}

function pooledOf({ canaries }: Sampled, pasts: Pasts): readonly Counted[] {
  return canaries.filter((canary) => pasts.of([canary])?.isFailing === false);
}

/** The failed queries of rebuilt pools also explain the requests and jobs that fail with them. */
function errorCodesOf(pools: readonly RebuiltPool[]): StoredFinding['errorCodes'] {
  const counts = new Map<string, number>();
  for (const [code, count] of pools.flatMap(({ errorCodes }) => Object.entries(errorCodes)))
    counts.set(code, (counts.get(code) ?? 0) + count);
  const mostFrequent = [...counts].sort(([, a], [, b]) => b - a).slice(0, errorCodesMax);
  return counts.size === 0 ? undefined : Object.fromEntries(mostFrequent);
}

function spanOf(points: readonly StoredPoint[]): number {
  return (points.at(-1)?.at ?? 0) - (points[0]?.at ?? 0);
}
