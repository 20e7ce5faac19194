import { formatRef } from '@conclave/config-model';
import { changedSince, documentOrRejection, extendedNames } from '../receiving/effective-document.js';
import { type StoredRows } from '../receiving/release-choice.js';
import { type LoadedRelease } from '../receiving/release-content.js';
import { type StateCache } from '../receiving/state-cache.js';
import { type RequestedNamespace } from './admission-state.js';
import { type ConfigReader } from './config-reader.js';
import { convert } from './evaluation.js';
import { type Validators } from './validators.js';

/** The newest rows of each namespace that a later start can use. */
export class AcceptedRows {
  readonly rows = new Map<string, StoredRows>();
  private readonly releases = new Map<string, LoadedRelease | undefined>();

  constructor(
    private readonly reader: Pick<ConfigReader, 'all' | 'asked' | 'find' | 'partsWith'>,
    private readonly validators: Validators,
  ) {}

  update(cache: StateCache): void {
    const { all, asked } = this.reader;
    const rejecting = asked.filter((one) => one.isRejected || one.failedStart !== undefined);
    // A view counts as good before a later class has seen it. If that rejects it, the cache stays as it was at the start.
    for (const { name, failedStart, running, passed } of rejecting) {
      if (failedStart === undefined && changedSince(running, passed).length === 0) continue;
      for (const each of [name, ...extendedNames(passed?.release)]) this.rows.delete(each);
    }
    const unaccepted = [...rejecting, ...asked.filter((one) => one.isValidating)];
    const withheld = this.withheld(unaccepted, cache);
    const needed = new Set(asked.flatMap((one) => (withheld.has(one.name) ? [] : one.watch.bases)));
    for (const { name, live, liveRows } of all) {
      // Without any copy of a base, the cache would start its other dependents without its values.
      const isMissing = needed.has(name) && !this.rows.has(name) && cache.revisionOf(name) === 0n;
      if (liveRows === undefined || (withheld.has(name) && !isMissing)) continue;
      this.rows.set(name, liveRows);
      this.releases.set(name, live?.release);
    }
  }

  /**
   * The namespaces whose newest releases must stay out of the cache. The cache has one copy of a base for all its
   * dependents, so that copy must be able to start the cached release of each dependent that rejects its newest one.
   */
  private withheld(rejecting: readonly RequestedNamespace[], cache: StateCache): ReadonlySet<string> {
    const withheld = new Set(rejecting.map(({ name }) => name));
    for (const namespace of rejecting) {
      const { name, watch } = namespace;
      const cached = this.rows.has(name) ? this.releases.get(name) : cache.namespace(name)?.release;
      if (cached !== undefined && this.acceptsNewestBases(namespace, cached)) continue;
      for (const base of [...watch.bases, ...extendedNames(cached)]) withheld.add(base);
    }
    // A base that was released together with something uncached would leave a part of that release in the cache.
    for (let count = -1; count !== withheld.size;) {
      count = withheld.size;
      for (const name of rejecting.flatMap(({ watch }) => watch.bases)) {
        const release = this.reader.find(name)?.live?.release;
        const isNew = release !== this.releases.get(name) || !this.rows.has(name);
        if (isNew && release?.head.group.some((ref) => withheld.has(formatRef(ref)))) withheld.add(name);
      }
    }
    return withheld;
  }

  private acceptsNewestBases(namespace: RequestedNamespace, cached: LoadedRelease): boolean {
    // Validators are asynchronous and compare namespaces, so only a combination that they have seen is known to pass.
    if (this.validators.count > 0 || namespace.failedStart !== undefined) return false;
    const parts = this.reader.partsWith(namespace.name, (other) =>
      other === namespace.name ? cached : this.reader.find(other)?.live?.release,
    );
    const { view } = documentOrRejection(parts);
    return view !== undefined && convert(namespace, () => view).values !== undefined;
  }
}
