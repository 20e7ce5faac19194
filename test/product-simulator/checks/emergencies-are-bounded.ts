import { type Approvals } from '@conclave/center-api';
import { type AuditEntry, type Commit, entryOf } from '../model/model.js';
import { changedSecrets } from '../model/published.js';
import { type Request } from '../world/api.js';
import { appOf, envs, namespaces } from '../world/cast.js';
import { Checker } from './checker.js';
import { UsedOverrides } from './overrides.js';

/** An emergency restore is allowed by root, returns to an accepted state, and stays listed until a second user reviews it. */
export class EmergenciesAreBounded extends Checker {
  private readonly unreviewed = new Map<string, AuditEntry>();
  /** The releases that a rollback or restore has replaced with an earlier state, until their content returns. */
  private readonly undone = new Set<string>();
  private readonly overrides = new UsedOverrides();

  onRequest(request: Request): void {
    this.overrides.onRequest(request);
  }

  override onCommit(commit: Commit): void {
    this.overrides.onCommit(commit);
    const [restored, reviewed, rollback] = ['emergency-restored', 'emergency-reviewed', 'rolled-back'].map(
      (action) => entryOf(commit, action),
    );
    if (restored !== undefined) this.checkRestore(commit, restored, rollback!.restoredTo!);
    if (reviewed !== undefined) this.checkReview(reviewed);
    for (const { env, name } of rollback === undefined ? [] : commit.released) {
      const replaced = commit.before.document(env, name)!;
      const isLater = replaced !== this.model.stateAt(env, rollback!.restoredTo ?? 0).document(env, name);
      // A redo undoes nothing.
      if (isLater && this.model.lineage({ env, name }).kind === 'undo')
        this.undone.add(this.contentOf(env, name, replaced.release));
      this.undone.delete(this.contentOf(env, name, commit.after.document(env, name)!.release));
    }
  }

  override async atEnd(): Promise<void> {
    for (const env of envs) {
      const { result } = await this.world.api.call<Approvals>('root', 'GET /envs/{env}/approvals', { env });
      const expected = [...this.unreviewed].flatMap(([id, entry]) => (entry.env === env ? id : []));
      if (
        expected.sort().join() !==
        (result?.emergencies ?? [])
          .map(({ id }) => id)
          .sort()
          .join()
      )
        this.report(
          'wrong-list',
          `${env} has ${expected.length} unreviewed emergency restores, and lists others`,
        );
    }
  }

  private checkRestore({ released, before, after }: Commit, entry: AuditEntry, at: number): void {
    this.unreviewed.set(entry.subject!, entry);
    if (!this.model.allowsEmergency(entry.env!))
      this.report('not-allowed', `root has not allowed it in ${entry.env}`);
    if (this.overrides.actions.size > 0)
      this.report('check-overridden', `${entry.by.name} overrode a check alone`);
    for (const { env, name } of released) {
      const earlier = this.model.stateAt(env, at);
      for (const layer of earlier.layers(env, name))
        if (this.undone.has(this.contentOf(env, layer, earlier.document(env, layer)?.release)))
          this.report('undone-release', `${entry.by.name} alone returned to an undone release of ${layer}`);
    }
    for (const name of namespaces.filter((each) => appOf(each) === appOf(released[0].name)))
      for (const change of changedSecrets(before, after, entry.env!, name))
        this.report(
          change.before === undefined || change.after === undefined
            ? 'secret-added-or-dropped'
            : 'older-secret',
          `${entry.by.name} alone changed the effective value of ${name} ${change.path}`,
        );
  }

  /** A release and the rollbacks to it have the same key. */
  private contentOf(env: string, name: string, release: string | undefined): string {
    return `${env}/${name}/${this.model.lineage({ env, name }).originalOf(release)}`;
  }

  private checkReview({ subject = '', by }: AuditEntry): void {
    if (by.name === this.unreviewed.get(subject)?.by.name || by.name.endsWith('-editor'))
      this.report('invalid-review', `${by.name} may not review this restore`);
    this.unreviewed.delete(subject);
  }
}
