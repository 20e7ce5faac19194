import {
  type CreateRelease,
  type EnvPolicy,
  type ReleasePolicy,
  type VerdictResponse,
} from '@conclave/center-api';
import { type Commit, entryOf, type VerdictRow } from '../model/model.js';
import { type Published } from '../model/published.js';
import { ns, paramsOf, type Request } from '../world/api.js';
import { harmsOf } from '../world/builds.js';
import { common, modePathOf, nameOf, namespaces, type Place, production } from '../world/cast.js';
import { Checker, settleMs } from './checker.js';
import { FleetTruth } from './fleet-truth.js';

/** A release as its user has requested it. */
interface Release {
  readonly commit: Commit;
  readonly at: number;
  /** The time since the release before it. */
  readonly quietMs: number;
  readonly user: string;
  readonly isUndo: boolean;
  readonly policy: ReleasePolicy | undefined;
  readonly rollBack: 'requested' | 'default' | 'never';
  /** The time since then in which no center ran. */
  outageMs: number;
  state?: string;
}

const defaultTimeoutMs = 60_000;
const bakeMs = 60_000;
/** The default deadline with all its extensions, and a bake with its own. */
const verdictMaxMs = 780_000 + 3 * bakeMs;

const isFailure = (state: string | undefined): boolean => state === 'failed' || state === 'timed-out';
const numberOf = (state: Published, { env, name }: Place): string => state.document(env, name)!.release;
const modeOf = (state: Published, { env, name }: Place): unknown =>
  state.document(env, name)!.values.get(modePathOf(name));

function hasHarm(state: Published, env: string): boolean {
  return namespaces.some((name) => harmsOf(state.effective(env, name)).length > 0);
}

/**
 * Every release gets exactly one verdict. It is working only if an instance that is up has worked with it.
 * It is rolled back only under its own policy, which production has by default, while it is current, and because
 * instances that were healthy before it have failed with it.
 */
export class VerdictsAreTrue extends Checker {
  private readonly releases: Release[] = [];
  private request: Request | undefined;
  /** Undefined until a user has set the environment's default. */
  private chosenDefault: boolean | undefined;
  private changedAt = -Infinity;

  onRequest(request: Request): void {
    if (/\/(releases|rollbacks|policy)$/.test(request.route)) this.request = request;
  }

  onOutage(ms: number): void {
    for (const release of this.releases) release.outageMs += ms;
  }

  override onCommit(commit: Commit): void {
    if (entryOf(commit, 'env-rollback-enabled', 'env-rollback-disabled') !== undefined)
      this.chosenDefault = (this.request!.body as EnvPolicy).rollbackOnFailure;
    const verdicts = this.model.verdictsOf(commit);
    for (const verdict of verdicts) this.onVerdict(verdict, commit);
    if (commit.released.length === 0) return;
    if (verdicts.length === 0) this.onRelease(commit);
    this.changedAt = this.world.time.now;
  }

  override async atEnd(): Promise<void> {
    const { time, api } = this.world;
    await time.runUntil(() => this.releases.every(({ state }) => state !== undefined), verdictMaxMs);
    for (const release of this.releases) {
      const place = release.commit.released.at(-1)!;
      const params = { ...paramsOf(place), release: numberOf(release.commit.after, place) };
      const { result } = await api.call<VerdictResponse>(release.user, `GET ${ns}/verdict`, params);
      if (release.state === undefined) this.fail('no-verdict', release, 'its time is over');
      else if (result?.verdict?.state !== release.state)
        this.fail('other-verdict-shown', release, `the center shows ${result?.verdict?.state}`);
    }
  }

  private onRelease(commit: Commit): void {
    if (this.request === undefined)
      return this.report('release-without-request', `no user has requested revision ${commit.revision}`);
    const { user, route, body } = this.request;
    const { policy, skipRollback } = body as CreateRelease;
    const hasDefault = this.chosenDefault ?? commit.released[0].env === production;
    const isCovered = hasDefault && route === 'POST /releases';
    const byDefault = isCovered && skipRollback === undefined ? 'default' : 'never';
    const rollBack = policy?.rollBack === true ? 'requested' : byDefault;
    const at = this.world.time.now;
    const [quietMs, isUndo] = [at - this.changedAt, route !== 'POST /releases'];
    this.releases.push({ commit, at, quietMs, user, isUndo, policy, rollBack, outageMs: 0 });
    this.request = undefined;
    if (isCovered && rollBack === 'never' && entryOf(commit, 'rollback-skipped') === undefined)
      this.fail('bypass-not-audited', this.releases.at(-1)!, 'its bypass has no audit entry');
  }

  private onVerdict(verdict: VerdictRow, commit: Commit): void {
    const { replicas, time, faultedAt } = this.world;
    const [first] = verdict.documents;
    // The setup has made the first releases, before any check began.
    if (first.release === '1') return;
    const release = this.find(nameOf(first), first.release);
    this.world.note(
      `verdict: ${verdict.state} ${verdict.notRolledBack ?? ''}`,
      JSON.stringify(verdict.documents),
    );
    if (release === undefined)
      return this.report('verdict-without-release', `no user has released ${nameOf(first)} ${first.release}`);
    // The center adds to a concluded verdict what has happened since, such as a recovery.
    const isAddition =
      commit.audit.every(({ action }) => action !== 'release-concluded') && commit.released.length === 0;
    if (isAddition && release.state === verdict.state) return;
    if (release.state !== undefined) this.fail('second-verdict', release, `becomes ${verdict.state}`);
    release.state = verdict.state;
    const slackMs = faultedAt > release.at - settleMs ? settleMs : 0;
    const truth = new FleetTruth(replicas, release.at, time.now, slackMs);
    const current = release.commit.released.filter(
      (place) => numberOf(commit.before, place) === numberOf(release.commit.after, place),
    );
    if (isFailure(release.state)) this.checkFailure(release, truth);
    else if (release.state !== 'superseded') this.checkSuccess(release, truth, current);
    else if (current.length === release.commit.released.length)
      this.fail('superseded-while-current', release, 'it is current');
    if (commit.released.length > 0) this.checkRollback(release, truth, commit);
    else if (isFailure(release.state) && current.length > 0 && this.mustRollBack(release, truth))
      this.fail('rollback-missing', release, `it stays current (${verdict.notRolledBack})`);
  }

  private checkSuccess(release: Release, truth: FleetTruth, current: readonly Place[]): void {
    const { commit, policy, state, rollBack, at } = release;
    if (this.successorsOf(release).some(({ isUndo }) => isUndo))
      this.fail('false-success', release, 'a user has rolled it back');
    const isCutShort = current.length === 0 || policy?.timeoutMs !== undefined;
    if (state === 'working' && rollBack !== 'never' && !isCutShort && this.world.time.now - at < bakeMs)
      this.fail('early-success', release, 'it has not baked');
    // A single process of another app may be a script that has finished.
    if (truth.isDown && (state === 'working' || truth.hasLostSound) && commit.released[0].name !== common)
      this.fail('false-success', release, 'none of its instances is up');
    // The bake that a single crash has restarted can be cut off, and then proves nothing.
    const toleratesCrash = isCutShort && state === 'untested';
    // The first releases have no such value, and a rollback can return to them.
    for (const value of commit.released.flatMap((place) => modeOf(commit.after, place) ?? [])) {
      if (state === 'working' && !truth.hasWorkedWith(value))
        this.fail('false-success', release, 'no instance has worked with it');
      const percentage = truth.percentageWith(value, { toleratesCrash });
      if (percentage < (policy?.percentage ?? 100))
        this.fail('false-success', release, `at most ${Math.floor(percentage)}% have applied it`);
    }
  }

  private checkFailure(release: Release, truth: FleetTruth): void {
    const { state, at, outageMs, policy } = release;
    const observedMs = this.world.time.now - at - outageMs;
    if (state === 'timed-out' && observedMs < (policy?.timeoutMs ?? defaultTimeoutMs))
      this.fail('early-timeout', release, `centers have run for only ${observedMs} ms`);
    if (truth.hasFailure) return;
    if (state === 'failed' || !truth.isIncomplete)
      this.fail('false-failure', release, 'no instance has failed');
  }

  private checkRollback(release: Release, truth: FleetTruth, rollback: Commit): void {
    const { commit, rollBack, state, user } = release;
    const fail = (fact: string): void => this.fail('false-rollback', release, `is rolled back ${fact}`);
    if (!isFailure(state)) fail('without a failure');
    if (rollBack === 'never') fail('without such a policy');
    if (entryOf(rollback, 'rolled-back')?.by.name !== user) fail("in another user's name");
    if (!truth.hasFailure && !truth.hasBusyHandler) fail('for missing evidence');
    if (truth.wasBroken) fail('although no instance was sound');
    if (rollBack === 'default' && this.followsFailure(release, rollback.released))
      fail('by default, although it is a hotfix');
    // Once its harmful value is gone, a crash loop only awaits its next start. A crash at that start is a new one.
    if (state === 'failed' && truth.hasOnlyOldFailures && hasHarm(commit.before, commit.released[0].env))
      fail('for an older crash loop');
    for (const place of rollback.released) {
      if (numberOf(rollback.before, place) !== numberOf(commit.after, place)) fail('after a newer release');
      if (modeOf(rollback.after, place) !== modeOf(commit.before, place)) fail('to other values');
      if (rollBack === 'default' && place.name === common) fail('by default, for another app');
    }
  }

  private mustRollBack(release: Release, truth: FleetTruth): boolean {
    const { rollBack, commit, quietMs, state } = release;
    const isCaused = quietMs > settleMs && truth.wasSound && (state === 'failed' || truth.hasTrouble);
    if (rollBack !== 'default') return rollBack === 'requested' && isCaused;
    return isCaused && commit.released[0].name !== common && !this.followsFailure(release, commit.released);
  }

  private successorsOf({ commit }: Release): readonly Release[] {
    return this.releases.filter((each) =>
      each.commit.released.some(
        (place) =>
          commit.released.some(({ name }) => name === place.name) &&
          numberOf(each.commit.before, place) === numberOf(commit.after, place),
      ),
    );
  }

  /** A rollback's failure can be a late effect of the release that it has undone. */
  private followsFailure({ commit }: Release, places: readonly Place[]): boolean {
    return places.some((place) => {
      const previous = this.find(place.name, numberOf(commit.before, place));
      return previous?.isUndo === false && isFailure(previous.state);
    });
  }

  private find(name: string, number: string): Release | undefined {
    return this.releases.find(({ commit }) =>
      commit.released.some((place) => place.name === name && numberOf(commit.after, place) === number),
    );
  }

  private fail(kind: string, { commit, state = 'pending' }: Release, fact: string): void {
    const [place] = commit.released;
    this.report(kind, `release ${numberOf(commit.after, place)} of ${place.name} is ${state}, and ${fact}`);
  }
}
