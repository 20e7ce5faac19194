import { type Replica } from '../world/replica.js';

/** The longest time from an event in an instance until a center has its report, if the store has a leader. */
const reportMs = 3_000;
/** A center cannot distinguish a crash this long before a release from one that the release has caused. */
const crashMs = 6_000 + reportMs;
/** A crashed instance stays listed for at most this long. */
const missingMs = 45_000;
/** A process that has followed a crash may be in a crash loop until it has run for this long. */
const provenMs = 60_000;

/** What has really happened to one app's instances between a release and now. It reads no report. */
export class FleetTruth {
  private readonly replicas: readonly Replica[];

  /** @param slackMs the additional delay of reports, after a change of the store's leader. */
  constructor(
    private readonly all: readonly Replica[],
    private readonly releasedAt: number,
    private readonly now: number,
    private readonly slackMs: number,
  ) {
    this.replicas = all.filter(({ endedAt }) => endedAt >= releasedAt);
  }

  /** True when it began with instances, and none is up. */
  get isDown(): boolean {
    const isUp = ({ upAt, stoppedAt, crashedAt }: Replica): boolean =>
      upAt <= this.now && stoppedAt > this.reported(this.now) && crashedAt > this.now - missingMs;
    return this.members.length > 0 && !this.replicas.some(isUp);
  }

  /** True when an instance has crashed or has had a harmful value, whichever release has caused that. */
  get hasFailure(): boolean {
    return this.all.some((each) => this.hasFailed(each));
  }

  /** True when an instance that was fine has crashed since. */
  get hasLostSound(): boolean {
    return this.wasSound && this.members.some(({ crashedAt }) => crashedAt < this.now - missingMs);
  }

  /** True when a running instance has been in a harmful handler call since the release. */
  get hasTrouble(): boolean {
    return this.members.some(
      ({ isAlive, troubles }) =>
        isAlive &&
        troubles.some(
          ({ from, until }) => from >= this.releasedAt && from < this.reported(this.now) && until > this.now,
        ),
    );
  }

  get hasBusyHandler(): boolean {
    return this.replicas.some(({ busyUntil }) => busyUntil >= this.reported(this.now));
  }

  /** True when all failures are those of crash loops that began well before the release. */
  get hasOnlyOldFailures(): boolean {
    const isOld = ({ upAt, crashingSince }: Replica): boolean =>
      upAt === Infinity && crashingSince < this.releasedAt - missingMs;
    return this.hasFailure && this.all.every((each) => isOld(each) || !this.hasFailed(each));
  }

  /** True when all have stopped, or one that a center must await has no result yet. */
  get isIncomplete(): boolean {
    const recently = this.reported(this.now);
    const hasVacancy = this.all.some(
      ({ endedAt }) => endedAt <= this.now && endedAt >= this.releasedAt - missingMs,
    );
    const awaited = this.all.filter(
      ({ startedAt, endedAt }) => endedAt >= recently && (hasVacancy || startedAt <= this.releasedAt),
    );
    return (
      !awaited.some(({ isAlive }) => isAlive) ||
      awaited.some(({ upAt, busyUntil }) => Math.max(upAt, busyUntil) >= recently)
    );
  }

  /** True when all instances were up without a problem, so that any later failure is new. */
  get wasSound(): boolean {
    const before = this.all.filter(
      ({ startedAt, endedAt }) => startedAt <= this.releasedAt && endedAt >= this.releasedAt - missingMs,
    );
    const hasCrashed = this.all.some(({ crashedAt }) => crashedAt <= this.releasedAt);
    const isProven = ({ startedAt }: Replica): boolean =>
      !hasCrashed || startedAt < this.releasedAt - provenMs;
    return (
      before.length > 0 &&
      before.every((each) => each.endedAt > this.releasedAt && this.wasFine(each) && isProven(each))
    );
  }

  /** True when no instance can have seemed to run the previous release without a problem. */
  get wasBroken(): boolean {
    const { releasedAt } = this;
    return this.all.every(
      ({ upAt, endedAt, troubles }) =>
        upAt > releasedAt ||
        endedAt < releasedAt - missingMs ||
        troubles.some(({ from, until }) => from < this.reported(releasedAt) - 4_000 && until > releasedAt),
    );
  }

  hasWorkedWith(value: unknown): boolean {
    return this.replicas.some(({ worked }) => worked.has(value));
  }

  /** The highest percentage that a center can claim. Only instances that were fine before count against it. */
  percentageWith(value: unknown, { toleratesCrash }: { readonly toleratesCrash: boolean }): number {
    const hasApplied = ({ options, received, worked, upAt }: Replica): boolean =>
      upAt <= this.now && (options.handlerMs === undefined ? received : worked).has(value);
    // A replacement can decide for one that has stopped, or has crashed before it could report the release.
    const isExcused = ({ stoppedAt, crashedAt }: Replica): boolean =>
      stoppedAt <= this.now ||
      (this.reported(crashedAt) < this.releasedAt &&
        this.replicas.some((each) => each.upAt > this.releasedAt && hasApplied(each)));
    const applied = this.replicas.filter(hasApplied).length;
    const others = this.members.filter((each) => this.wasFine(each) && !hasApplied(each) && !isExcused(each));
    const isTolerated =
      toleratesCrash && applied > 0 && others.some(({ crashedAt }) => crashedAt <= this.now);
    const missing = others.length - Number(isTolerated);
    return missing === 0 ? 100 : (100 * applied) / (applied + missing);
  }

  private get members(): readonly Replica[] {
    return this.replicas.filter(({ startedAt }) => startedAt < this.reported(this.releasedAt));
  }

  private hasFailed({ crashedAt, endedAt, troubles }: Replica): boolean {
    const { releasedAt, now, slackMs } = this;
    if (crashedAt <= now && crashedAt >= releasedAt - crashMs - slackMs) return true;
    return endedAt >= releasedAt && troubles.some(({ until }) => until >= this.reported(releasedAt));
  }

  private wasFine({ upAt, troubles }: Replica): boolean {
    const known = this.reported(this.releasedAt);
    return upAt < known && !troubles.some(({ from, until }) => from < this.releasedAt && until >= known);
  }

  /** What happened before the returned time has been reported by `time`. */
  private reported(time: number): number {
    return time - reportMs - this.slackMs;
  }
}
