import { type ReleaseDetail, type ReleaseOutcome, type Rollout } from '@conclave/center-api';
import { type Commit } from '../model/model.js';
import { type Published, reviewedDifferences } from '../model/published.js';
import { type Difference, differences, Secret, valuePathOf } from '../model/values.js';
import { type Exchange, ns } from '../world/api.js';
import { hasRoleIn, nameOf, namespaces } from '../world/cast.js';
import { Checker } from './checker.js';
import { flawOf, phantomIn, type Review, shownBy } from './shown-changes.js';

interface Seen {
  readonly source: string;
  readonly user: string;
  readonly review: Review;
  /** The state when the user saw it. */
  readonly published: Published;
}

interface Transition {
  readonly env: string;
  readonly before: Published;
  readonly after: Published;
}

/** Previews, approvals, rollouts and history show exactly how effective values change. */
export class ReviewIsTheChange extends Checker {
  private readonly releases = new Map<string, Commit>();
  private readonly approvals = new Map<string, Seen>();
  private preview: (Seen & { readonly request: string }) | undefined;

  override onCommit(commit: Commit): void {
    if (commit.released.length === 0) return;
    this.releases.set(commit.revision, commit);
    const seen = this.approvals.get(this.model.usedApproval(commit) ?? '');
    if (seen !== undefined) this.compare(seen, transitionOf(commit));
  }

  onExchange({ user, route, params = {}, body, result }: Exchange): void {
    if (result === undefined) return;
    const seen = { user, review: result as Review, published: this.model.published };
    if (route === 'GET /envs/{env}/approvals/{id}')
      this.rememberApproval(params['id'], { ...seen, source: 'an approval' });
    if (route === 'GET /envs/{env}/rollouts/{id}')
      this.checkRollout({ ...seen, source: 'a rollout' }, result as Rollout);
    if (route === `GET ${ns}/releases/{release}`) this.checkHistory(result as ReleaseDetail);
    if (!/^POST \/(releases|restores|rollbacks)$/.test(route)) return;
    const request = JSON.stringify({ ...body, dryRun: undefined });
    const commit = this.releases.get((result as ReleaseOutcome).revision ?? '');
    if (commit === undefined) return void (this.preview = { ...seen, source: 'a preview', request });
    this.compare({ ...seen, source: 'a release', published: commit.before }, transitionOf(commit));
    if (this.preview?.request === request) this.compare(this.preview, transitionOf(commit));
  }

  override afterStep(): void {
    this.preview = undefined;
  }

  /** An outdated request has no diffs. */
  private rememberApproval(id: string, seen: Seen): void {
    if (seen.review.diffs?.length !== 0) this.approvals.set(id, seen);
  }

  private checkRollout(seen: Seen, { id, env, endedAt }: Rollout): void {
    const frozen = this.model.frozen(env).filter(({ rollout }) => rollout === id);
    if (endedAt !== undefined || !this.model.rollouts(env).some((each) => each.id === id)) return;
    if (shownBy(seen.review).changes.size === 0 && !shownBy(seen.review).isEffective)
      return this.report('rollout-values-hidden', 'a running rollout shows none of its values');
    const after = seen.published.with(frozen.map(({ name, document }) => [`${env}/${name}`, document]));
    this.compare(seen, { env, before: seen.published, after });
  }

  private checkHistory(detail: ReleaseDetail): void {
    const releases = this.model.releases({ env: detail.env, name: nameOf(detail) });
    const [before, after] = [-1, 0].map((offset) =>
      releases.find(({ release }) => Number(release) === Number(detail.release) + offset),
    );
    if (before === undefined || after === undefined) return;
    const expected = differences(before.values, after.values);
    for (const difference of expected) {
      const flaw = flawOf(detail.changes, difference, expected);
      if (flaw !== undefined)
        this.report(flaw, `the history misrepresents ${nameOf(detail)} ${describe(difference)}`);
    }
  }

  private compare({ source, user, review, published }: Seen, transition: Transition): void {
    // After another release, the same documents can have other effects.
    if (
      [...published.current].some(
        ([key, document]) =>
          key.startsWith(transition.env) && transition.before.current.get(key) !== document,
      )
    )
      return;
    const shown = shownBy(review);
    for (const name of namespaces.filter((each) => hasRoleIn(user, each))) {
      const changes = shown.changes.get(name) ?? [];
      const expected = reviewedDifferences(transition.before, transition.after, transition.env, name);
      for (const difference of expected) {
        const origins = [transition.before, transition.after].flatMap(
          (state) => state.origin(transition.env, name, valuePathOf(difference.path)) ?? [],
        );
        const flaw = flawOf(changes, difference, expected);
        if (
          flaw === undefined ||
          origins.some((origin) => !hasRoleIn(user, origin) && !this.model.isPublic(origin))
        )
          continue;
        const isInherited = !shown.isEffective && origins.some((origin) => origin !== name);
        this.report(
          isInherited ? 'inherited-change-hidden' : flaw,
          `${source} misrepresents ${name} ${describe(difference)}`,
        );
      }
      const phantom = shown.isEffective ? phantomIn(changes, expected) : undefined;
      if (phantom !== undefined)
        this.report(
          'phantom-change',
          `${source} shows a change of ${name} ${phantom.path}, which stays the same`,
        );
    }
  }
}

function transitionOf({ released, before, after }: Commit): Transition {
  return { env: released[0].env, before, after };
}

function describe({ path, before, after }: Difference): string {
  const show = (leaf: unknown): string =>
    leaf instanceof Secret ? 'a secret' : (JSON.stringify(leaf) ?? 'nothing');
  return `${path}, which changes from ${show(before)} to ${show(after)}`;
}
