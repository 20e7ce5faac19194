import { type Commit, entryOf } from '../model/model.js';
import { type Published } from '../model/published.js';
import { areSame } from '../model/values.js';
import { type Request } from '../world/api.js';
import { brokenRules } from '../world/builds.js';
import { apps, ownNamespaces } from '../world/cast.js';
import { type Instance } from '../world/instance.js';
import { Checker } from './checker.js';
import { UsedOverrides } from './overrides.js';

/** A release can wait this long between its check and its commit, and need not know instances that start meanwhile. */
const checkMs = 1_000;

/**
 * In any environment, no value with a new violation becomes current without an override, an exempt undo or an emergency
 * restore. Where preflight is enforced, neither of the last two is exempt in a calm fleet, and silence blocks too.
 */
export class RejectionBlocks extends Checker {
  /** The apps whose rejections the start of each rollout has accepted. */
  private readonly accepted = new Map<string, readonly string[]>();
  private request: {
    body: { to?: string; preflight?: { override?: string; acknowledge?: string[] } };
    at: number;
  } = { body: {}, at: 0 };
  private releasesOfStep = 0;
  private isPromotionOverridden = false;
  private readonly overrides = new UsedOverrides();

  onRequest(request: Request): void {
    const { route, body = {} } = request;
    this.overrides.onRequest(request);
    if (/^POST \/(releases|restores|rollbacks|rollouts)$/.test(route))
      this.request = { body, at: this.world.time.now };
    if (route.endsWith('/promote')) this.isPromotionOverridden = 'preflight' in body;
  }

  override onCommit(commit: Commit): void {
    this.overrides.onCommit(commit);
    const started = entryOf(commit, 'rollout-started');
    const { override, acknowledge = [] } = this.request.body.preflight ?? {};
    if (started !== undefined)
      this.accepted.set(started.detail!, override === undefined ? acknowledge : apps);
    if (commit.released.length === 0) return;
    this.releasesOfStep += 1;
    const [{ env }] = commit.released;
    const isUrgent = this.isUndo(commit) || entryOf(commit, 'emergency-restored') !== undefined;
    if (isUrgent && !this.model.isEnforced(env)) return;
    // The center rolls back by itself only during an incident.
    if (entryOf(commit, 'release-concluded') !== undefined) return;
    const promoted = entryOf(commit, 'rollout-promoted');
    if (promoted?.by.kind === 'person' && this.isPromotionOverridden) return;
    const { actions } = this.overrides;
    const acknowledged = actions.has('preflight-overridden')
      ? apps
      : actions.has('preflight-acknowledged')
        ? acknowledge
        : [];
    const accepted = promoted === undefined ? acknowledged : (this.accepted.get(promoted.detail!) ?? []);
    for (const app of apps.filter((each) => !accepted.includes(each))) this.checkApp(commit, env, app);
  }

  override afterStep(): void {
    this.releasesOfStep = 0;
  }

  private checkApp(commit: Commit, env: string, app: string): void {
    const { fleet, time } = this.world;
    if (fleet.deployment(env, app).hasLostAccess) return;
    const isPromotion = entryOf(commit, 'rollout-promoted') !== undefined;
    const isRollback = this.isUndo(commit);
    const isEnforced = this.model.isEnforced(env);
    const instances = fleet.alive(env, app);
    if (instances.length === 0)
      return isRollback || isPromotion || !isEnforced ? undefined : this.checkDeclaredType(commit, env, app);
    if (isRollback && !this.isCalm(commit.before, env)) return;
    if (!isEnforced && this.hasSilentInstances(env)) return;
    const since = (isPromotion ? time.now - 5_000 : this.request.at) - checkMs;
    const asked = instances.filter((each) => each.startedAt < since && this.canValidate(each, commit.before));
    const rejecting = asked.find((each) => newViolations(commit, each).length > 0);
    if (rejecting === undefined) return;
    const kind = isPromotion
      ? 'promotion'
      : isRollback
        ? 'rollback'
        : this.releasesOfStep > 1
          ? 'concurrent-release'
          : this.hasSilentInstances(env)
            ? 'release-with-silent-instances'
            : 'release';
    const { id, build } = rejecting.options;
    this.report(
      `${isEnforced ? 'unchecked' : 'rejected'}-${kind}`,
      `${id} (${build}) rejects what became current: ${newViolations(commit, rejecting).join()}`,
    );
  }

  /** A restore, a redo and a rollback to an older release have none of the exemptions of an undo. */
  private isUndo(commit: Commit): boolean {
    const { to } = this.request.body;
    const isRollback = commit.audit.some(({ action, restoredTo }) => action === 'rolled-back' && !restoredTo);
    const previous = commit.released.map(
      ({ env, name }) => Number(commit.before.document(env, name)?.release) - 1,
    );
    const isPrevious = to === undefined || previous.includes(Number(to));
    return isRollback && isPrevious && this.model.redone(commit).length === 0;
  }

  /** An instance validates a candidate together with what it runs, so that must be the current release. */
  private canValidate(instance: Instance, state: Published): boolean {
    const { env, id } = instance.options;
    if (!instance.isResponsive || instance.isRejecting || !this.model.hasReport(instance.options))
      return false;
    if (state.graysOf(id).length > 0) return false;
    return (
      this.releasesOfStep > 1 ||
      [...instance.running].every(([name, { values }]) => areSame(values, state.effective(env, name)))
    );
  }

  /** During an incident, or when the store fails its check, an undo is exempt. */
  private isCalm(state: Published, env: string): boolean {
    return (
      this.world.faultedAt < this.request.at &&
      this.world.fleet.alive(env).every((each) => each.isHealthy && this.canValidate(each, state)) &&
      !this.hasSilentInstances(env)
    );
  }

  private hasSilentInstances(env: string): boolean {
    return this.model.reportCount(env) > this.world.fleet.alive(env).length;
  }

  private checkDeclaredType({ before, after, released }: Commit, env: string, app: string): void {
    if (!this.model.hasDeclaredKeys(env, app)) return;
    for (const name of ownNamespaces(app).filter((own) => released.some((each) => each.name === own))) {
      const [old, size] = [before, after].map((state) => state.document(env, name)?.values.get('size'));
      if (typeof size === 'string' && size !== old)
        this.report(
          'declared-type-ignored',
          `${name} got a string for a number while no instance could check it`,
        );
    }
  }
}

function newViolations(
  { before, after }: Commit,
  { options: { env, app, build } }: Instance,
): readonly string[] {
  const [old, next] = [before, after].map((state) =>
    brokenRules(
      build,
      ownNamespaces(app).map((name) => state.effective(env, name)),
    ),
  );
  return next.filter((rule) => !old.includes(rule));
}
