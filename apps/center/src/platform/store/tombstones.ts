import { type Revision } from '@conclave/client';
import {
  type CatalogueObject,
  objectsAround,
  type Place,
  tombstoneKey,
  type TombstoneRow,
} from '@conclave/config-model';
import { Injectable } from '@nestjs/common';
import { type LiveRow, LiveRows } from './live-rows.js';

export interface Tombstone {
  readonly object: CatalogueObject;
  readonly row: TombstoneRow;
  readonly revision: Revision;
}

/** The deleted and purged objects at one revision. Every lookup takes constant time. */
export class Deletions {
  private readonly deleted = new Map<string, Tombstone>();
  private readonly purgedAt = new Map<string, number>();

  constructor(entries: Iterable<{ readonly value: LiveRow; readonly modRevision: Revision }>) {
    for (const { value, modRevision: revision } of entries) {
      if (value.key.kind !== 'tombstone') continue;
      const { object, isPurged } = value.key;
      const row = value.row as TombstoneRow;
      if (isPurged) this.purgedAt.set(idOf(object), row.purgeAt);
      else this.deleted.set(idOf(object), { object, row, revision });
    }
  }

  get all(): readonly Tombstone[] {
    return [...this.deleted.values()].sort((a, b) =>
      tombstoneKey(a.object) < tombstoneKey(b.object) ? -1 : 1,
    );
  }

  /** The tombstones of a place's environment, app and namespace. */
  around(place: Place): readonly Tombstone[] {
    if (this.deleted.size === 0) return [];
    return objectsAround(place).flatMap((object) => this.deleted.get(idOf(object)) ?? []);
  }

  hides(place: Place): boolean {
    return this.around(place).length > 0;
  }

  /**
   * The time of the last purge of a name in a place; -1 when there was none. The name may have a new owner, so a
   * role that names it covers only later audit entries.
   */
  lastPurge(place: Place): number {
    return Math.max(-1, ...objectsAround(place).map((object) => this.purgedAt.get(idOf(object)) ?? -1));
  }
}

/** Requests can name anything, so this must not reject invalid names as keys do. */
function idOf(object: CatalogueObject): string {
  const { env, app, namespace }: Place = object;
  return JSON.stringify(object.kind === 'env' ? [env] : [null, app, namespace]);
}

/**
 * Provides what lists must hide. It follows the store, so writes use `namespace/deleted.ts` instead.
 *
 * Invariant: `written` is the revision of the last catalogue row that this center wrote. Lists include that row.
 */
@Injectable()
export class Tombstones {
  written: Revision = 0n;
  private readonly byView = new WeakMap<object, Deletions>();

  constructor(private readonly rows: LiveRows) {}

  /** Call this after a transaction that changed a key below `/conclave/meta/`. */
  wrote(revision: Revision): void {
    this.written = revision;
  }

  async read(): Promise<Deletions> {
    const { entries } = await this.rows.view('catalogue', this.written);
    const deletions = this.byView.get(entries) ?? new Deletions(entries.values());
    this.byView.set(entries, deletions);
    return deletions;
  }
}
