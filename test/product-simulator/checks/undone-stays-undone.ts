import { type CreateRollback } from '@conclave/center-api';
import { type Commit, entryOf } from '../model/model.js';
import { type Request } from '../world/api.js';
import { Checker } from './checker.js';

/** A rollback brings back an undone release only if a user names it. `HarmStaysInCohort` checks aborted values. */
export class UndoneStaysUndone extends Checker {
  private isTargetNamed = false;

  onRequest({ route, body }: Request): void {
    if (route === 'POST /rollbacks') this.isTargetNamed = (body as CreateRollback).to !== undefined;
  }

  override onCommit(commit: Commit): void {
    const rollback = entryOf(commit, 'rolled-back');
    if (rollback === undefined || rollback.restoredTo !== undefined) return;
    if (this.isTargetNamed && entryOf(commit, 'release-concluded') === undefined) return;
    for (const { name } of this.model.redone(commit))
      this.report('unnamed-redo', `a plain rollback brought back an undone release of ${name}`);
  }
}
