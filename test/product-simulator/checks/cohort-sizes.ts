import { type Commit, entryOf, type RolloutRow } from '../model/model.js';
import { type Published } from '../model/published.js';
import { type Request } from '../world/api.js';
import { nameOf, ownNamespaces } from '../world/cast.js';
import { type Instance, type InstanceEvent } from '../world/instance.js';
import { Checker } from './checker.js';

/** The center's view of the fleet lags by up to this long. It is shorter than every drawn bake. */
const lagMs = 10_000;

interface Followed {
  readonly row: RolloutRow;
  readonly cohort: readonly string[];
  readonly acknowledged: readonly string[];
}

/**
 * A cohort never grows beyond its step, and a step never ends with fewer canaries than it could have had.
 *
 * A percentage depends on the instances that the center considers. So the upper bound counts all that it may have
 * considered, and the lower bound only those that it must have.
 */
export class CohortSizes extends Checker {
  private readonly rollouts = new Map<string, Followed>();
  /** The newest process with each ID, and the time of its last event. */
  private readonly instances = new Map<string, { readonly instance: Instance; readonly at: number }>();
  private readonly frozen = new WeakSet<Instance>();
  /** By the key of a report. */
  private readonly deletedAt = new Map<string, number>();
  private acknowledged: readonly string[] = [];

  onRequest({ route, body }: Request): void {
    if (route === 'POST /rollouts')
      this.acknowledged = (body as { preflight?: { acknowledge?: string[] } }).preflight?.acknowledge ?? [];
  }

  onInstance(instance: Instance, { kind }: InstanceEvent): void {
    this.instances.set(instance.options.id, { instance, at: this.world.time.now });
    if (kind === 'freeze') this.frozen.add(instance);
  }

  override onCommit(commit: Commit): void {
    for (const [key, text] of commit.writes)
      if (text === undefined) this.deletedAt.set(key, this.world.time.now);
    const { by, detail: promoted = '' } = entryOf(commit, 'rollout-promoted') ?? {};
    if (by !== undefined && by.kind !== 'person') this.checkStepEnd(this.rollouts.get(promoted)!, commit);
    if (commit.before === commit.after && !this.model.changesRollouts(commit)) return;
    for (const row of this.model.rollouts()) {
      const known = this.rollouts.get(row.id);
      const followed = {
        acknowledged: this.acknowledged,
        ...known,
        row,
        cohort: commit.after.cohortOf(row.id),
      };
      this.rollouts.set(row.id, followed);
      if (known !== undefined && row.progress.step > known.row.progress.step)
        this.checkStepEnd(known, commit);
      if (followed.cohort.some((id) => known?.cohort.includes(id) !== true)) this.checkGrowth(followed);
    }
  }

  private checkGrowth({ row, cohort }: Followed): void {
    const { env, plan, progress } = row;
    const states = [this.model.published, ...this.model.history.map(({ after }) => after)];
    const known = [...this.instances.values()].map(({ instance }) => instance);
    const readers = [...this.world.fleet.alive(), ...known]
      .filter((each) => each.options.env === env && this.mayBeListed(each))
      .filter(
        (each) =>
          row.documents.some((ref) => nameOf(ref) === each.options.foreign) ||
          states.some((state) => reads(each, row, state)),
      );
    const population = new Set([...cohort, ...readers.map(({ options }) => options.id)]).size;
    const step = plan.steps[progress.step];
    if (cohort.length > sizeOf(step, population))
      this.report(
        'cohort-too-large',
        `step ${step} has ${cohort.length} canaries among at most ${population} instances`,
      );
  }

  private checkStepEnd({ row, cohort, acknowledged }: Followed, { before }: Commit): void {
    const readers = this.world.fleet
      .alive(row.env)
      .filter((each) => !acknowledged.includes(each.options.app) && this.isEligible(each, before))
      .filter((each) => reads(each, row, before));
    const population = new Set([...cohort, ...readers.map(({ options }) => options.id)]).size;
    const step = row.plan.steps[row.progress.step];
    if (cohort.length < Math.max(1, sizeOf(step, population)))
      this.report(
        'cohort-too-small',
        `step ${step} ended with ${cohort.length} canaries among at least ${population} instances`,
      );
  }

  private mayBeListed({ options }: Instance): boolean {
    const deletedAt = this.deletedAt.get(this.model.reportKey(options.env, options.app, options.id));
    return this.model.hasReport(options) || (deletedAt ?? -Infinity) > this.world.time.now - lagMs;
  }

  /** An instance with a restart-only key, or in a trial, may be unable to test the values. */
  private isEligible(instance: Instance, state: Published): boolean {
    const { env, app, id } = instance.options;
    return (
      instance.isResponsive &&
      instance.isHealthy &&
      !instance.isRejecting &&
      !this.frozen.has(instance) &&
      instance.startup.size === 0 &&
      (this.instances.get(id)?.at ?? Infinity) < this.world.time.now - lagMs &&
      !this.world.fleet.deployment(env, app).hasLostAccess &&
      state.graysOf(id).every(({ rollout }) => rollout !== undefined)
    );
  }
}

function reads(
  { options: { env, app, id } }: Instance,
  { documents }: RolloutRow,
  state: Published,
): boolean {
  const layers = ownNamespaces(app).flatMap((name) => state.layers(env, name, id));
  return documents.some((ref) => layers.includes(nameOf(ref)));
}

/** A percentage is rounded up. */
function sizeOf(step: string, population: number): number {
  const number = Number.parseInt(step, 10);
  return Math.min(population, step.endsWith('%') ? Math.ceil((number * population) / 100) : number);
}
