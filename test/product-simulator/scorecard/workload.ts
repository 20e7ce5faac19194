import { type Draw } from '../../simulator/world/fate.js';
import { Application } from './application.js';
import { type Fleet, workMix } from './scenario.js';
import { type Site } from './site.js';
import { type Slot, type Supervisor } from './supervisor.js';

const tickMs = 500;
/** The balancer takes an instance out of service after as many failed probes. */
const failedProbesMax = 3;
const attemptsPerJob = 2;
const scansPerSecond = 4;

interface Target {
  readonly slot: Slot;
  readonly application: Application;
}

/** Sends requests through a balancer that follows readiness probes, or hands jobs to workers and tasks. */
export class Workload {
  /** True while a database that all instances use is down. */
  hasOutage = false;
  private readonly draw: Draw;
  private readonly probes = new WeakMap<Application, { dueAt: number; failed: number }>();
  private scanned: Slot | undefined;

  constructor(
    private readonly site: Site,
    private readonly fleet: Fleet,
    private readonly supervisor: Supervisor,
  ) {
    this.draw = site.newRandom();
    this.tick();
  }

  /** A scanner's connection stays on one instance. */
  startScanner(): void {
    this.scanned = this.draw.pick(this.supervisor.slots);
  }

  private tick(): void {
    const { role, size, requestsPerSecond, jobsPerSecond } = this.fleet;
    const up = this.supervisor.slots.flatMap((slot) =>
      slot.process instanceof Application && slot.process.isUp ? { slot, application: slot.process } : [],
    );
    this.repeat(jobsPerSecond * (role === 'tasks' ? up.length : size), () => this.runJob(up));
    if (requestsPerSecond > 0) this.serve(up.filter((target) => this.isInService(target)));
    this.site.time.after(tickMs, () => this.tick());
  }

  private serve(targets: readonly Target[]): void {
    if (targets.length === 0) return;
    const { now } = this.site.time;
    this.repeat(this.fleet.requestsPerSecond * this.fleet.size, () => {
      const [target, name] = [this.draw.pick(targets), this.anyName()];
      const { failures, sparesRequests = false } = target.application.effect;
      const hasFailed = this.fails(target.slot, sparesRequests ? 0 : failures?.[name]);
      const status = hasFailed ? 500 : this.draw.chance(0.02) ? 400 : 200;
      const route = { method: 'GET', template: `/route-${name}` };
      target.application.counter.responded(route, status, now - this.draw.below(60), now);
    });
    const scanned = targets.find(({ slot }) => slot === this.scanned)?.application;
    this.repeat(scansPerSecond, () => scanned?.counter.responded(undefined, 404, now, now));
  }

  /** A retry can move to another instance. */
  private runJob(targets: readonly Target[]): void {
    const name = this.anyName();
    for (let attempt = 0; attempt < attemptsPerJob && targets.length > 0; attempt++) {
      const target = this.draw.pick(targets);
      const hasFailed = this.fails(target.slot, target.application.effect.failures?.[name]);
      target.application.counter.finished('job', `queue-${name}`, hasFailed, this.site.time.now);
      if (!hasFailed) return;
    }
  }

  private isInService({ application }: Target): boolean {
    const { now } = this.site.time;
    const probe = this.probes.get(application) ?? { dueAt: now, failed: failedProbesMax };
    this.probes.set(application, probe);
    if (now >= probe.dueAt) {
      const hasFailed = application.effect.isUnready === true;
      application.counter.probed('/ready', hasFailed, now);
      probe.failed = hasFailed ? probe.failed + 1 : 0;
      probe.dueAt = now + this.fleet.probeSeconds * 1_000;
    }
    return probe.failed < failedProbesMax;
  }

  /** @param fraction what the released value fails of this work. */
  private fails({ isSick }: Slot, fraction = 0): boolean {
    return this.hasOutage || isSick || this.draw.chance(Math.max(this.fleet.usualFailures, fraction));
  }

  private anyName(): number {
    let rest = this.draw.next();
    return Math.max(
      0,
      workMix.findIndex((fraction) => (rest -= fraction) < 0),
    );
  }

  /** Runs it for each arrival of a Poisson process in one tick. */
  private repeat(perSecond: number, run: () => void): void {
    const gapMs = (): number => (-1_000 * Math.log(1 - this.draw.next())) / perSecond;
    for (let atMs = gapMs(); atMs < tickMs; atMs += gapMs()) run();
  }
}
