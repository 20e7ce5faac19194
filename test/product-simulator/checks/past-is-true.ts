import {
  type CreateRestore,
  type PastConfig,
  type RestoreOutcome,
  type Timeline,
} from '@conclave/center-api';
import { type Commit, entryOf, type PastCommit } from '../model/model.js';
import { changedSecrets, type Gray, reviewedDifferences } from '../model/published.js';
import { differences, overlap, Secret, valuePathOf, visibleDifferences } from '../model/values.js';
import { appRoute, type Exchange, ns, type Request } from '../world/api.js';
import { appOf, common, hasRoleIn, nameOf, namespaces } from '../world/cast.js';
import { Checker } from './checker.js';
import { flawOf, phantomIn } from './shown-changes.js';

/** The timeline has every change of an app's values, and a restore brings earlier ones back except for what it lists. */
export class PastIsTrue extends Checker {
  /** These remove releases, or hide those of a base. */
  private hasGaps = false;
  /** The number of releases when the last request began. */
  private known = 0;
  private requestedAt = 0;
  /** By the key of a gray row. The rows of one start share the object. */
  private readonly graySince = new Map<string, { readonly at: number }>();

  onRequest({ route, body }: Request): void {
    this.known = this.model.history.length;
    this.requestedAt = this.world.time.now;
    if (route === `POST ${ns}/secrets/purge` || route === `POST ${ns}/keys/retire`) this.hasGaps = true;
    if (body !== undefined && 'isPublic' in body) this.hasGaps = true;
  }

  override onCommit(commit: Commit): void {
    const since = { at: this.world.time.now };
    for (const key of commit.after.grays.keys())
      if (!commit.before.grays.has(key)) this.graySince.set(key, since);
    const { restoredTo, by } = entryOf(commit, 'rolled-back') ?? {};
    if (restoredTo !== undefined && commit.released.some(({ name }) => !hasRoleIn(by!.name, name)))
      this.report('foreign-base-restored', `a restore by ${by!.name} released another team's namespace`);
  }

  onExchange({ user, route, params = {}, body, result }: Exchange): void {
    if (result === undefined) return;
    if (route === 'POST /restores') {
      this.checkRestore(body as CreateRestore, result as RestoreOutcome);
      this.checkGrays(body as CreateRestore);
    }
    if (route === `GET ${appRoute}/timeline` && !this.hasGaps)
      this.checkTimeline(user, params['env'], result as Timeline);
    if (route !== `GET ${ns}/past`) return;
    const { env, app, namespace, at } = params;
    const expected = this.model.stateAt(env, Number(at)).document(env, nameOf({ app, namespace }))?.release;
    if ((result as PastConfig).release !== expected)
      this.report('wrong-past-release', `${app}/${namespace} had release ${expected} at the requested time`);
  }

  private checkRestore({ env, app, at, dryRun, secrets = [] }: CreateRestore, outcome: RestoreOutcome): void {
    const commit = this.model.history.find(({ revision }) => revision === outcome.revision);
    if (dryRun === true || (commit === undefined && this.known !== this.model.history.length)) return;
    const { before, after } = commit ?? { before: this.model.published, after: this.model.published };
    const earlier = this.model.stateAt(env, at);
    for (const name of namespaces.filter((each) => appOf(each) === app)) {
      const listed = outcome.notRestored.filter(
        (each) =>
          !['rollout', 'trial'].includes(each.reason) && earlier.layers(env, name).includes(nameOf(each)),
      );
      for (const { path } of visibleDifferences(earlier.effective(env, name), after.effective(env, name))) {
        if (!listed.some((each) => each.path === undefined || overlap(each.path, valuePathOf(path))))
          this.report(
            'value-not-restored',
            `${name} ${path} differs from the restored time, and is not listed`,
          );
      }
      for (const { path, after: value } of changedSecrets(before, after, env, name)) {
        const isSelected = secrets.some(
          ({ namespace, path: selected }) =>
            after.layers(env, name).includes(nameOf({ app, namespace })) && selected === valuePathOf(path),
        );
        if (!isSelected)
          this.report(
            value === undefined ? 'secret-dropped' : 'secret-not-kept',
            `a restore changed the effective value of ${name} ${path}, which was not selected`,
          );
      }
    }
  }

  /** The app's own rollouts and trials since the restored time must be over when the response arrives. */
  private checkGrays({ env, app, at, dryRun }: CreateRestore): void {
    const grays = [...this.model.published.grays].filter(([, { location }]) =>
      location.startsWith(`${env}/`),
    );
    const isOwn = ({ location }: Gray): boolean => location.startsWith(`${env}/${app}/`);
    for (const [key, gray] of dryRun === true ? [] : grays) {
      const since = this.graySince.get(key)!;
      const isShared = grays.some(([other, each]) => this.graySince.get(other) === since && !isOwn(each));
      if (isOwn(gray) && !isShared && since.at > at && since.at < this.requestedAt)
        this.report(
          gray.rollout === undefined ? 'trial-continues' : 'rollout-continues',
          `after a restore, instances still run a later draft of ${gray.location}`,
        );
    }
  }

  private checkTimeline(user: string, env: string, { rows, hasMore }: Timeline): void {
    const since = hasMore ? rows.at(-1)!.at : 0;
    for (const commit of this.model.history
      .slice(0, this.known)
      .filter((each) => each.env === env && each.at > since))
      for (const name of namespaces.filter((each) => hasRoleIn(user, each)))
        this.checkRow(user, rows, commit, name);
  }

  private checkRow(
    user: string,
    rows: Timeline['rows'],
    { env, at, before, after }: PastCommit,
    name: string,
  ): void {
    const layers = [before, after].flatMap((state) => state.layers(env, name));
    if (layers.some((layer) => layer !== common && !hasRoleIn(user, layer))) return;
    const shown = rows
      .flatMap((row) => (row.kind === 'release' && row.at === at ? row.effective : []))
      .flatMap((each) => (nameOf(each) === name ? each.changes : []));
    const expected = reviewedDifferences(before, after, env, name);
    // Other teams do not see the earlier cleartext of a path that the owner has encrypted since.
    const isWithheld = (path: string): boolean =>
      !hasRoleIn(user, common) &&
      differences(new Map(), this.model.published.effective(env, common)).some(
        (leaf) => leaf.after instanceof Secret && overlap(valuePathOf(leaf.path), valuePathOf(path)),
      );
    const wrong = expected.find(
      (each) => !isWithheld(each.path) && flawOf(shown, each, expected) !== undefined,
    );
    if (wrong !== undefined && shown.length < 10)
      this.report('change-missing', `the timeline misrepresents the change of ${name} ${wrong.path}`);
    const isAlone = this.model.history.filter((each) => each.at === at).length === 1;
    const phantom = isAlone
      ? phantomIn(
          shown.filter(({ path }) => !isWithheld(path)),
          expected,
        )
      : undefined;
    if (phantom !== undefined)
      this.report('phantom-change', `the timeline invents a change of ${name} ${phantom.path}`);
  }
}
