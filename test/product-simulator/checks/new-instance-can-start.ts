import { type Commit, entryOf } from '../model/model.js';
import { type Published } from '../model/published.js';
import { areSame, leavesOf, Secret } from '../model/values.js';
import { apps, envs, ownNamespaces } from '../world/cast.js';
import { Checker } from './checker.js';

const accessActions = [
  'grant-revoked',
  'token-created',
  'token-deleted',
  'namespace-changed',
  'keys-retired',
];

/** With its token and key and no cache, an instance starts on the current release. */
export class NewInstanceCanStart extends Checker {
  /** The deployments, as `env/app`, whose keys, bases or permissions have changed since their last probe. */
  private readonly due = new Set<string>();

  override onCommit(commit: Commit): void {
    const overridden = entryOf(commit, 'missing-keys-overridden');
    // The override accepts that an app which extends a private namespace cannot start.
    if (overridden !== undefined && !this.model.isPublic('shop/common'))
      this.world.fleet.deployment(overridden.env!, 'blog').hasLostAccess = true;
    const access = entryOf(commit, ...accessActions);
    for (const env of envs) {
      for (const app of apps) {
        const hasNewNeeds =
          commit.released.length > 0 && needsOf(commit.before, env, app) !== needsOf(commit.after, env, app);
        const hasNewAccess = access !== undefined && (access.env ?? env) === env;
        if (hasNewNeeds || hasNewAccess || this.model.changesKeys(commit, env, app))
          this.due.add(`${env}/${app}`);
      }
    }
  }

  override async afterStep(): Promise<void> {
    const due = [...this.due];
    this.due.clear();
    for (const [env, app] of due.map((each) => each.split('/'))) await this.probe(env, app);
  }

  override async atEnd(): Promise<void> {
    for (const env of envs) for (const app of apps) await this.probe(env, app);
  }

  private async probe(env: string, app: string): Promise<void> {
    const { fleet, time } = this.world;
    if (fleet.deployment(env, app).hasLostAccess) return;
    const { published } = this.model;
    const probe = fleet.start({ env, app, id: 'probe', build: 'lenient', isProbe: true });
    await time.complete(probe.started);
    const { state, startError, running } = probe;
    probe.crash();
    if (state !== 'running')
      return this.report('start-fails', `${app} cannot start in ${env}: ${startError}`);
    if (published !== this.model.published) return;
    const wrong = ownNamespaces(app).find(
      (name) => !areSame(running.get(name)?.values ?? new Map(), published.effective(env, name)),
    );
    if (wrong !== undefined)
      this.report('wrong-values', `${app} starts in ${env} without the current values of ${wrong}`);
  }
}

/** The bases and data keys that an app needs for its start. */
function needsOf(state: Published, env: string, app: string): string {
  const needs = ownNamespaces(app).flatMap((name) => [
    ...state.layers(env, name),
    ...[...leavesOf(state.effective(env, name)).values()].flatMap((leaf) =>
      leaf instanceof Secret ? leaf.keyId : [],
    ),
  ]);
  return [...new Set(needs)].join();
}
