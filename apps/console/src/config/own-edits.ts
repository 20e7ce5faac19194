import { type DraftDocument, type NamespaceName, type NamespaceState } from '@conclave/center-api';
import { type ConfigValue, sameValue, valuesOf } from '@conclave/config-model';

export interface OwnEdit {
  readonly path: string;
  /** As in the draft, so a secret is encrypted. Undefined for a removal. */
  readonly value: ConfigValue | undefined;
  /** The last revision of the draft that had the value, and that draft's base. */
  readonly revision: bigint;
  readonly basedOn: bigint;
  readonly overwrittenBy?: string;
}

/** The unreleased edits of one user in one draft, kept to notice when another user overwrites them. */
export class OwnEdits {
  private readonly edits = new Map<string, OwnEdit>();

  constructor(private readonly user: string) {}

  get overwritten(): readonly OwnEdit[] {
    return [...this.edits.values()].filter(({ overwrittenBy }) => overwrittenBy !== undefined);
  }

  remember(draft: DraftDocument): void {
    const own = draft.changes.filter(({ by }) => by?.name === this.user);
    const values = own.length === 0 ? undefined : valuesOf(draft);
    const [revision, basedOn] = [BigInt(draft.revision), BigInt(draft.basedOn)];
    for (const { path } of own) {
      if (revision >= (this.edits.get(path)?.revision ?? 0n))
        this.edits.set(path, { path, value: values?.get(path), revision, basedOn });
    }
  }

  forget(path: string): void {
    this.edits.delete(path);
  }

  observe(state: NamespaceState): void {
    if (this.edits.size > 0) this.compare(state);
    if (state.draft !== null) this.remember(state.draft);
  }

  private compare({ draft, current }: NamespaceState): void {
    const released = (current && valuesOf(current)) ?? new Map<string, ConfigValue>();
    const values = draft === null ? released : valuesOf(draft);
    if (values === undefined) return;
    const authors = new Map(draft?.changes.map(({ path, by }) => [path, by]));
    for (const edit of this.edits.values()) {
      const { path, value, revision, basedOn } = edit;
      if (draft !== null && BigInt(draft.revision) <= revision) continue;
      const isReleasedSince = current !== null && BigInt(current.revision) > revision;
      // After several releases, one of them may have had the value.
      const isUnknown = isReleasedSince && BigInt(current.release) > basedOn + 1n;
      const author = authors.get(path) ?? (isReleasedSince ? current.lastChanges[path]?.by : draft?.savedBy);
      const overwrittenBy = edit.overwrittenBy ?? (isUnknown ? undefined : author?.name);
      const isKept = isSame(value, values.get(path)) || isSame(value, released.get(path));
      if (isKept || overwrittenBy === undefined || overwrittenBy === this.user) this.forget(path);
      else this.edits.set(path, { ...edit, overwrittenBy });
    }
  }
}

/** Only in memory, because a value can be a secret in cleartext. */
const byDraft = new Map<string, OwnEdits>();

export function ownEdits({ env, app, namespace }: NamespaceName, user: string): OwnEdits {
  const key = `${env}/${app}/${namespace}/${user}`;
  const edits = byDraft.get(key) ?? new OwnEdits(user);
  byDraft.set(key, edits);
  return edits;
}

function isSame(a: ConfigValue | undefined, b: ConfigValue | undefined): boolean {
  return a === undefined || b === undefined ? a === b : sameValue(a, b);
}
