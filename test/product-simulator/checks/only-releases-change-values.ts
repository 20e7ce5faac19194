import { type Commit, entryOf } from '../model/model.js';
import { type Published } from '../model/published.js';
import { areSame, Secret, leavesOf, visibleDifferences } from '../model/values.js';
import { brokenRules } from '../world/builds.js';
import { ownNamespaces } from '../world/cast.js';
import { type Instance, type InstanceEvent } from '../world/instance.js';
import { Checker } from './checker.js';

/** A frozen instance catches up on the states of this time. */
const lagMaxMs = 130_000;

/** An instance's values change only through an audited release or rollback, a trial or a rollout. */
export class OnlyReleasesChangeValues extends Checker {
  private history = [{ published: this.model.published, replacedAt: Infinity }];
  /** Instances that have kept an old document, so that their namespaces can be from different states. */
  private readonly mixed = new WeakSet<Instance>();

  override onCommit(commit: Commit): void {
    if (commit.before === commit.after) return;
    const { now } = this.world.time;
    this.history.at(-1)!.replacedAt = now;
    this.history = this.history.filter(({ replacedAt }) => replacedAt > now - lagMaxMs);
    this.history.push({ published: commit.after, replacedAt: Infinity });
    const { releases = {} } = entryOf(commit, 'released', 'rolled-back') ?? {};
    for (const { env, name } of commit.released.filter((each) => !(each.name in releases)))
      this.report('unaudited-release', `${env}/${name} changed without an audit entry`);
  }

  onInstance(instance: Instance, { kind }: InstanceEvent): void {
    if (kind === 'rejected' || kind === 'freeze') this.mixed.add(instance);
    const { env, app, id } = instance.options;
    if (kind !== 'values' || instance.isCutOff || this.world.fleet.deployment(env, app).hasLostAccess) return;
    if (this.mixed.has(instance) || instance.isRejecting) return;
    const names = ownNamespaces(app);
    const states = this.history.map(({ published }) => published);
    if (states.some((state) => names.every((name) => runs(instance, state, name)))) return;
    const wrong = names.find((name) => !states.some((state) => runs(instance, state, name)));
    if (wrong === undefined) this.report('partial-release', `${id} runs its namespaces at different states`);
    else
      this.report(
        'unreleased-values',
        `${id} changed to values that no release has: ${this.deviation(instance, wrong)}`,
      );
  }

  override afterStep(): void {
    const active = this.model.rollouts().map(({ id }) => id);
    for (const { rollout, location } of this.model.published.grays.values()) {
      if (rollout !== undefined && !active.includes(rollout))
        this.report('gray-outlives-rollout', `canaries keep ${location} after its rollout has ended`);
    }
    if (this.isSettled) this.world.fleet.alive().forEach((instance) => this.checkCurrent(instance));
  }

  override atEnd(): void {
    this.afterStep();
  }

  private checkCurrent(instance: Instance): void {
    const { env, app, id, build, appKey } = instance.options;
    if (!instance.isResponsive || this.world.fleet.deployment(env, app).hasLostAccess) return;
    const { published } = this.model;
    const expected = ownNamespaces(app).map((name) => published.effective(env, name, id));
    const hasSecrets = expected.some((values) =>
      [...leavesOf(values).values()].some((leaf) => leaf instanceof Secret),
    );
    if (brokenRules(build, expected).length > 0 || (hasSecrets && appKey === undefined)) return;
    const stale = ownNamespaces(app).find((name) => !runs(instance, published, name));
    if (stale === undefined) return;
    const kind = instance.isRejecting ? 'valid-release-rejected' : 'stale-values';
    const errors = [...instance.status.values()].flatMap(({ error }) => error?.slice(0, 200) ?? []);
    this.report(
      kind,
      `${id} does not run the current values: ${[this.deviation(instance, stale), ...errors].join('; ')}`,
    );
  }

  private deviation({ options: { env, id }, running }: Instance, name: string): string {
    const expected = this.model.published.effective(env, name, id);
    const paths = visibleDifferences(running.get(name)!.values, expected).map(({ path }) => path);
    return `${name} differs at ${paths.join(', ')}`;
  }
}

function runs({ options: { env, id }, running }: Instance, state: Published, name: string): boolean {
  return areSame(running.get(name)!.values, state.effective(env, name, id));
}
