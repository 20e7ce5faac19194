import { type CenterClock } from '../../../platform/runtime/runtime.js';
import { nameOf, processOf } from '../cohort.js';
import { type Reader } from '../readers.js';
import { type RolloutProgress, type RolloutRow } from '../rollout-row.js';
import { compareRequests } from './comparison.js';
import {
  joined,
  type StoredFinding,
  type StoredPast,
  type StoredPoint,
  type StoredRequests,
  withFindings,
  withPoint,
} from './evidence.js';
import { RequestHistory } from './request-history.js';
import { type RequestProbes } from './request-probes.js';
import { type Sampled, sampleOf } from './sampling.js';
import { totalOf } from './tally.js';

/** Decisions come once a second, a little early or late. */
const intervalMs = { min: 1_900, max: 60_000 };
/** The interval grows with the age of the step, so that a gray release that waits for days writes little. */
const roundsPerAge = 30;
/** How long a suspicion can delay the end of a bake. */
const extensionMs = 30_000;
/** Each write of the row fails a user's promotion that is in its preflight, which then begins again. */
const unsavedMs = 8_000;

/** What the end of a bake waits for. */
export interface Outstanding {
  /** A canary that has not responded to a whole request for its counts. */
  readonly silent?: Reader | undefined;
}

/** Collects and compares the request counts of one rollout during one term of a driver. At most one round runs. */
export class RequestWatch {
  private readonly history = new RequestHistory();
  private findings: readonly StoredFinding[] = [];
  /** By app. The row may not have them yet. */
  private readonly points = new Map<string, readonly StoredPoint[]>();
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

  /** The row's evidence, with what has been collected since it was written. @throws the error of a failed round. */
  evidence(stored: StoredRequests | undefined): StoredRequests | undefined {
    const { failure } = this;
    this.failure = undefined;
    if (failure !== undefined) throw failure.error;
    if (this.points.size === 0) return stored;
    let apps = stored?.apps ?? [];
    for (const [app, collected] of this.points) {
      // So a write with an unknown outcome counts no request twice.
      const storedAt = apps.find((each) => each.app === app)?.points.at(-1)?.at ?? -Infinity;
      const unsaved = collected.filter(({ at }) => at > storedAt);
      this.points.set(app, unsaved);
      if (unsaved.length > 0) apps = withPoint(apps, app, unsaved.reduce(joined));
    }
    return { ...stored, apps, findings: withFindings(stored?.findings ?? [], this.findings) };
  }

  /** True when the evidence is worth a write of its own. */
  isDue(stored: StoredRequests | undefined, current: StoredRequests | undefined): boolean {
    if (JSON.stringify(stored?.findings ?? []) !== JSON.stringify(current?.findings ?? [])) return true;
    const shown = new Set(current?.apps?.map(({ app }) => app));
    return [...this.points].some(([app, unsaved]) => shown.has(app) && spanOf(unsaved) >= unsavedMs);
  }

  /** Undefined once every sampled canary has sent counts after the bake, and no signal is still open. */
  outstanding({ cohort, requests }: RolloutProgress, readers: readonly Reader[]): Outstanding | undefined {
    const canaries = sampleOf(cohort, readers).flatMap((group) => group.canaries);
    if (canaries.length === 0) return undefined;
    const { bakeEndedAt } = this;
    if (bakeEndedAt === undefined) return {};
    const late = canaries.filter((each) => (this.history.of(each)?.countedAt ?? -Infinity) < bakeEndedAt);
    if (late.length > 0 && requests?.accepted?.includes('no-counts') !== true)
      return { silent: late.find((each) => this.silent.includes(processOf(each))) };
    return this.isSuspicious && this.clock.wall() - bakeEndedAt < extensionMs ? {} : undefined;
  }

  /** Begins a round if one is due. It runs next to the decisions. */
  follow({ env, startedAt }: RolloutRow, progress: RolloutProgress, readers: readonly Reader[]): void {
    const now = this.clock.wall();
    this.bakeEndedAt = progress.isConfirming === true ? (this.bakeEndedAt ?? now) : undefined;
    const age = now - (progress.stepBeganAt ?? startedAt);
    const isUrgent = this.isSuspicious || this.bakeEndedAt !== undefined;
    const everyMs = Math.min(intervalMs.max, Math.max(intervalMs.min, isUrgent ? 0 : age / roundsPerAge));
    const isDue = Math.abs(now - this.askedAt) >= everyMs || this.askedAt < (this.bakeEndedAt ?? -Infinity);
    if (this.isAsking) return;
    const sample = sampleOf(progress.cohort, readers);
    const canaries = sample.flatMap((group) => group.canaries);
    const needsMore = (canary: Reader): boolean => {
      const history = this.history.of(canary);
      const isFirst = history?.periods.length === 0 && !this.silent.includes(processOf(canary));
      return history === undefined || (isFirst && this.bakeEndedAt !== undefined);
    };
    if (canaries.length === 0 || !(isDue || canaries.some(needsMore))) return;
    this.history.retain(new Set(progress.cohort.map(processOf)), sample);
    this.isAsking = true;
    this.askedAt = now;
    this.round(env, sample, progress.requests?.pasts ?? [])
      .catch((error: unknown) => (this.failure = { error }))
      .finally(() => (this.isAsking = false));
  }

  private async round(env: string, sample: readonly Sampled[], pasts: readonly StoredPast[]): Promise<void> {
    const canaries = sample.flatMap((group) => group.canaries);
    const others = sample.flatMap((group) => group.others);
    const samples = await this.probes.totals(env, canaries, others);
    const now = this.clock.wall();
    this.silent = canaries.map(processOf).filter((process) => !samples.has(process));
    for (const group of sample) this.note(group.app, this.history.add(group, samples, this.askedAt, now));
    const suspicions = canaries.map((canary) => this.compare(canary, pasts));
    // Without a comparison, this round cannot end a suspicion.
    const isIncomplete = others.some((other) => !samples.has(processOf(other)));
    this.isSuspicious = suspicions.includes(true) || (isIncomplete && this.isSuspicious);
  }

  /** Of the periods without requests, only an app's first is kept. */
  private note(app: string, point: StoredPoint | undefined): void {
    if (point === undefined) return;
    const known = this.points.get(app);
    if (known === undefined || totalOf(point.canaries) + totalOf(point.others) > 0)
      this.points.set(app, [...(known ?? []), point].slice(-1_000));
  }

  /** @returns true if a signal is suspected that has not been found before. */
  private compare(canary: Reader, pasts: readonly StoredPast[]): boolean {
    const { app, instance } = canary;
    const past = pasts.find((each) => nameOf(each) === nameOf(canary));
    const periods = this.history.of(canary)?.periods ?? [];
    const { differences, suspected } = compareRequests(periods, past && new Map(past.routes));
    const found = differences.map((difference) => ({ ...difference, app, instance }));
    this.findings = withFindings(this.findings, found);
    const decided = this.findings.filter((each) => each.app === app && each.others !== undefined);
    return suspected.some((signal) => !decided.some((each) => each.signal === signal));
  }
}

function spanOf(points: readonly StoredPoint[]): number {
  return (points.at(-1)?.at ?? 0) - (points[0]?.at ?? 0);
}
