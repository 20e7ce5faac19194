import { formatRef, type NamespaceRef } from '@conclave/config-model';
import { type ReleasedRow } from './dependents.js';

/** The current and gray releases of one environment, indexed for following `extends`. */
export class LinkGraph {
  private readonly byName = new Map<string, ReleasedRow[]>();
  private readonly byApp = new Map<string, NamespaceRef[]>();

  constructor(rows: readonly ReleasedRow[], env: string) {
    for (const row of rows) {
      const { id } = row.key;
      if (id.env !== env) continue;
      if (!this.byName.has(formatRef(id))) append(this.byApp, id.app, id);
      append(this.byName, formatRef(id), row);
    }
  }

  /** @param app default: all apps. */
  namespaces(app?: string): readonly NamespaceRef[] {
    return app === undefined ? [...this.byApp.values()].flat() : (this.byApp.get(app) ?? []);
  }

  releases(ref: NamespaceRef): readonly ReleasedRow[] {
    return this.byName.get(formatRef(ref)) ?? [];
  }

  basesOf(ref: NamespaceRef): readonly NamespaceRef[] {
    return this.releases(ref).flatMap(({ row }) => row.extends);
  }

  /** The namespaces with their direct and indirect bases, by `app/namespace`. Instances watch all of them. */
  withBases(refs: readonly NamespaceRef[]): ReadonlyMap<string, NamespaceRef> {
    const found = new Map(refs.map((ref) => [formatRef(ref), ref]));
    // A map's iterator also visits the entries that are added meanwhile.
    for (const ref of found.values()) for (const base of this.basesOf(ref)) found.set(formatRef(base), base);
    return found;
  }

  /** Like {@link withBases}, but leaves out each namespace that fails the test, and does not follow its links. */
  async withBasesWhere(
    refs: readonly NamespaceRef[],
    test: (ref: NamespaceRef) => Promise<boolean>,
  ): Promise<readonly NamespaceRef[]> {
    const seen = new Map(refs.map((ref) => [formatRef(ref), ref]));
    const found: NamespaceRef[] = [];
    for (const ref of seen.values()) {
      if (!(await test(ref))) continue;
      found.push(ref);
      for (const base of this.basesOf(ref)) seen.set(formatRef(base), base);
    }
    return found;
  }
}

export function append<Value>(lists: Map<string, Value[]>, key: string, value: Value): void {
  const list = lists.get(key);
  if (list === undefined) lists.set(key, [value]);
  else list.push(value);
}
