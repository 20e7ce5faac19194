import { type Document } from '../model/documents.js';
import { type Commit, entryOf } from '../model/model.js';
import { decrypted, differences, leavesOf, overlap, valuePathOf } from '../model/values.js';
import { type Exchange, ns, type Request } from '../world/api.js';
import { nameOf, type Place } from '../world/cast.js';
import { Checker } from './checker.js';
import { editOf } from './edits.js';

interface Acknowledged extends Place {
  readonly path: string;
  readonly value: unknown;
}

/** Every acknowledged edit is in a release, a draft or a rollout, unless a user has overwritten or discarded it. */
export class NoEditIsLost extends Checker {
  private unreleased: readonly Acknowledged[] = [];

  /** A request counts from its start, because it may be applied although it fails. */
  onRequest(request: Request): void {
    const edit = editOf(request);
    // Encrypting an existing value keeps it.
    if (edit !== undefined && (edit.leaves.size > 0 || !edit.isSecret))
      this.forget((each) => edit.touches(each, each.path));
    if (request.route !== `DELETE ${ns}/draft`) return;
    const { env, app, namespace } = request.params!;
    const place = { env, name: nameOf({ app, namespace }) };
    // The frozen content of an aborted rollout can return to the draft just before the discard.
    this.forget((each) => isIn(each, place) && !this.isFrozen(each, true));
  }

  onExchange(exchange: Exchange): void {
    const edit = exchange.result === undefined ? undefined : editOf(exchange);
    if (edit === undefined) return;
    const { env, name } = edit;
    this.unreleased = [
      ...this.unreleased,
      ...[...edit.leaves].map(([path, value]) => ({ env, name, path, value })),
    ];
    this.forget((each) => has(this.model.published.document(env, name), each) && isIn(each, edit));
  }

  override onCommit(commit: Commit): void {
    const isRollback = entryOf(commit, 'rolled-back') !== undefined;
    for (const place of commit.released) {
      const [before, after] = [commit.before, commit.after].map((state) =>
        state.document(place.env, place.name),
      );
      const changed = differences(before?.values ?? new Map(), after?.values ?? new Map()).map(({ path }) =>
        valuePathOf(path),
      );
      const isReplaced = (each: Acknowledged): boolean =>
        changed.some((path) => overlap(path, valuePathOf(each.path))) &&
        (isRollback || this.isFrozen(each, false));
      this.forget((each) => isIn(each, place) && (has(after, each) || isReplaced(each)));
    }
  }

  override afterStep(): void {
    const lost = this.unreleased.filter(
      (each) => !has(this.model.draft(each), each) && !this.isFrozen(each, false),
    );
    for (const { env, name, path } of lost)
      this.report('edit-lost', `the edit of ${path} in ${env}/${name} is gone`);
    this.forget((each) => lost.includes(each));
  }

  override atEnd(): void {
    this.afterStep();
  }

  private isFrozen(edit: Acknowledged, mustBeActive: boolean): boolean {
    const active = this.model.rollouts(edit.env).map(({ id }) => id);
    return this.model
      .frozen(edit.env)
      .some(
        ({ rollout, name, document }) =>
          name === edit.name && has(document, edit) && (!mustBeActive || active.includes(rollout)),
      );
  }

  private forget(isForgotten: (edit: Acknowledged) => boolean): void {
    this.unreleased = this.unreleased.filter((each) => !isForgotten(each));
  }
}

function isIn(edit: Place, { env, name }: Place): boolean {
  return edit.env === env && edit.name === name;
}

/** Without a list at its beginning, a path such as `replicas.0.host` creates objects. */
function has(document: Document | undefined, { path, value }: Acknowledged): boolean {
  const leaves = leavesOf(document?.values ?? new Map());
  return decrypted(leaves.get(path) ?? leaves.get(path.replace(/\[(\d+)\]/g, '.$1'))) === value;
}
