import { type StateView } from '@conclave/client';
import { formatRef, type NamespaceRef } from '@conclave/config-model';
import { Injectable } from '@nestjs/common';
import { type LiveRow, LiveRows, ofKind } from './live-rows.js';
import { Tombstones } from './tombstones.js';

/** The public namespaces at one revision, by `app/namespace`. */
export type PublicRefs = ReadonlyMap<string, NamespaceRef>;

/** Provides the public namespaces for lists. It follows the store, so writes use `namespace/sharing.ts` instead. */
@Injectable()
export class PublicNamespaces {
  private readonly byView = new WeakMap<object, PublicRefs>();

  constructor(
    private readonly rows: LiveRows,
    private readonly tombstones: Tombstones,
  ) {}

  async read(): Promise<PublicRefs> {
    return this.of(await this.rows.view('catalogue', this.tombstones.written));
  }

  of({ entries }: StateView<LiveRow>): PublicRefs {
    let refs = this.byView.get(entries);
    if (refs === undefined) {
      const namespaces = ofKind(
        [...entries.values()].map(({ value }) => value),
        'namespace',
      );
      refs = new Map(
        namespaces.filter(({ row }) => row.public).map(({ key }) => [formatRef(key.ref), key.ref]),
      );
      this.byView.set(entries, refs);
    }
    return refs;
  }
}
