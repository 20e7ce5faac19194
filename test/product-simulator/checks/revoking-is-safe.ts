import { type Progress } from '@conclave/center-api';
import { type Commit, entryOf } from '../model/model.js';
import { type Published } from '../model/published.js';
import { Secret } from '../model/values.js';
import { ns, paramsOf } from '../world/api.js';
import { type Place } from '../world/cast.js';
import { type LoginPath, loginPaths } from '../world/logins.js';
import { Checker } from './checker.js';

interface Replacement extends Place {
  readonly path: LoginPath;
  readonly release: string;
  readonly previous: string;
  readonly next: string;
}

/** Revokes a login as soon as the center allows it. Its successor must work, and no instance may return to it. */
export class RevokingIsSafe extends Checker {
  /** The last one of each path, until it is revoked. */
  private readonly replacements = new Map<LoginPath, Replacement>();
  /** By secret: true if an automatic rollback has restored it since. */
  private readonly revoked = new Map<string, boolean>();

  override onCommit(commit: Commit): void {
    const { released, before, after } = commit;
    for (const { env, name } of released) {
      for (const path of loginPaths) {
        const [previous, next] = [before, after].map((state) => secretOf(state, { env, name }, path));
        if (previous === undefined || next === undefined || previous === next) continue;
        const { release } = after.document(env, name)!;
        this.replacements.set(path, { env, name, path, release, previous, next });
        // A user who releases a revoked secret again must first restore that login. The center cannot.
        if (entryOf(commit, 'release-concluded') === undefined) this.revoked.delete(next);
        else if (this.revoked.has(next)) this.revoked.set(next, true);
      }
    }
  }

  override async afterStep(): Promise<void> {
    for (const replacement of [...this.replacements.values()]) await this.revoke(replacement);
    for (const { logins, state, options } of this.world.fleet.alive()) {
      // The center cannot know an instance before its first report.
      if (logins === undefined || state !== 'running' || !this.model.hasReport(options)) continue;
      for (const [path, secret] of logins.used) {
        if (!this.revoked.has(secret)) continue;
        const kind = this.revoked.get(secret) ? 'revoked-before-rollback' : 'revoked-while-in-use';
        this.report(kind, `the calls of ${options.id} fail, because its ${path} is revoked`);
      }
    }
  }

  override atEnd(): Promise<void> {
    return this.afterStep();
  }

  private async revoke(replacement: Replacement): Promise<void> {
    const { path, release, previous, next } = replacement;
    const { result } = await this.world.api.call<Progress>(
      'root',
      `GET ${ns}/progress`,
      paramsOf(replacement),
    );
    const rotation = result?.rotations?.find((each) => each.path === path);
    if (rotation?.release !== release || rotation.open + rotation.unconfirmed > 0) return;
    if (this.replacements.get(path) !== replacement) return;
    this.replacements.delete(path);
    this.revoked.set(previous, false);
    // Only a call after the revocation fails, and an instance that has just thawed may have made none yet.
    for (const { logins } of this.world.fleet.alive()) logins?.used.delete(path);
    this.world.note(`the ${path} before release ${release} is revoked`);
    if (next.startsWith('wrong'))
      this.report('revoked-without-success', `every call fails with the ${path} of release ${release}`);
  }
}

function secretOf(state: Published, { env, name }: Place, path: LoginPath): string | undefined {
  const value = state.document(env, name)?.values.get(path);
  return value instanceof Secret ? value.cleartext : undefined;
}
