import { deserialize, serialize } from 'node:v8';
import { type ActivityRelease } from '@conclave/center-api';
import { type Entry, op } from '@conclave/client';
import {
  type Actor,
  type ChangeNote,
  type ChangeNotes,
  currentKey,
  decodeCurrent,
  decodeRelease,
  type NamespaceId,
  releaseKey,
  type ReleaseRow,
  valuesOf,
  wholeDocument,
} from '@conclave/config-model';
import { Injectable } from '@nestjs/common';
import { LRUCache } from 'lru-cache';
import { previewedChanges } from '../publishing/release-changes.js';
import { changedValues } from '../../platform/namespace/changed-values.js';
import { settingChanges } from '../../platform/namespace/inheritance.js';
import { readRelease } from '../../platform/namespace/stored-namespace.js';
import { StoreClient } from '../../platform/runtime/runtime.js';

/** A release without its large fields. */
export type ReleaseHead = Omit<ReleaseRow, 'content' | 'changes'>;
/** The part of a row that a keys-only read returns. */
export type RowVersion = Pick<Entry, 'key' | 'modRevision'>;

export interface ReleaseId {
  readonly id: NamespaceId;
  readonly number: bigint;
}

type Preview = Pick<ActivityRelease, 'isInForce' | 'changes' | 'changeCount' | 'settings'>;

/** How many releases `lastChanges` searches. Values that were last changed before them have no note. */
const releasesMax = 20;
/** Each takes two of the 128 operations that a transaction may have by default. */
const previewsPerRead = 32;
/** A row can have more than a megabyte. */
const headsPerRead = 16;
const cacheBytesMax = 24 * 1024 * 1024;

/**
 * Small facts about releases, so that the cost of a page does not grow with the size of its documents. Each is
 * cached under the revision of its row, so nothing has to be invalidated. It does not authorize.
 */
@Injectable()
export class ReleaseDigests {
  private readonly cache = new LRUCache<string, { readonly value: unknown }>({ maxSize: cacheBytesMax });

  constructor(private readonly client: StoreClient) {}

  /** Undefined when the release has been pruned. */
  head(version: RowVersion): Promise<ReleaseHead | undefined> {
    return this.fromRelease('head', version, headOf);
  }

  /** Like {@link head}, for the release after this one. Undefined if there is none. */
  async successor({ id, number }: ReleaseId): Promise<ReleaseHead | undefined> {
    const [version] = await this.versions([releaseKey(id, number + 1n)]);
    return version && this.head(version);
  }

  /** Like {@link head} for a whole history, in the same order, with fewer reads. */
  async heads(versions: readonly RowVersion[]): Promise<readonly (ReleaseHead | undefined)[]> {
    const heads = new Map(versions.map((each) => [each.key, this.cache.get(cacheKey('head', each))?.value]));
    const unknown = versions.filter(({ key }) => heads.get(key) === undefined);
    for (let from = 0; from < unknown.length; from += headsPerRead) {
      const { results } = await this.client.kv
        .txn()
        .do(...unknown.slice(from, from + headsPerRead).map(({ key }) => op.get(key)))
        .commit();
      for (const entry of results.flatMap((result) => (result.kind === 'range' ? result.entries : [])))
        heads.set(entry.key, this.remember('head', entry, headOf(decodeRelease(entry.text))));
    }
    return [...heads.values()] as readonly (ReleaseHead | undefined)[];
  }

  /** The first changes of each release, in the same order; undefined for one that is no longer kept. */
  async previews(releases: readonly ReleaseId[]): Promise<readonly (Preview | undefined)[]> {
    const previews: (Preview | undefined)[] = [];
    for (let from = 0; from < releases.length; from += previewsPerRead) {
      const batch = releases.slice(from, from + previewsPerRead);
      const versions = await this.versions(
        batch.flatMap(({ id, number }) => [releaseKey(id, number), currentKey(id)]),
      );
      // One at a time, which bounds the memory for large documents.
      for (const [at, release] of batch.entries())
        previews.push(await this.preview(release, versions[2 * at], versions[2 * at + 1]));
    }
    return previews;
  }

  private async preview(
    { id, number }: ReleaseId,
    release?: RowVersion,
    current?: RowVersion,
  ): Promise<Preview | undefined> {
    if (release === undefined) return undefined;
    const shown = await this.fromRelease('preview', release, async (row) => {
      const settings = await this.settingsOf(id, row);
      if (row.diff?.first !== undefined)
        return { changes: row.diff.first, changeCount: row.diff.count, ...settings };
      const all = changedValues(await readRelease(this.client, id, row.basedOn), row, row.changes);
      return { changes: all.slice(0, previewedChanges), changeCount: all.length, ...settings };
    });
    const inForce = current && (await this.from('number', current, (text) => decodeCurrent(text).release));
    return shown && { isInForce: inForce === number, ...shown };
  }

  /** Like {@link notes}, for a release that may have been pruned. */
  async notesOfRelease({ id, number }: ReleaseId): Promise<ChangeNotes | undefined> {
    const [version] = await this.versions([releaseKey(id, number)]);
    return version && this.notes(id, version);
  }

  /** Who changed each path in a release. Undefined when that is unknown, because the previous release is gone. */
  async notes(id: NamespaceId, version: RowVersion): Promise<ChangeNotes | undefined> {
    return this.fromRelease('notes', version, async (row) => {
      const { changes = new Map<string, ChangeNote>(), diff, basedOn, createdAt: at } = row;
      const isComplete =
        changes.size > 0 && !changes.has(wholeDocument) && changes.size === (diff?.count ?? changes.size);
      if (isComplete) return changes;
      // Rollbacks have no notes, and very large drafts have only one.
      const former = await readRelease(this.client, id, basedOn);
      if (former === undefined && basedOn > 0n) return undefined;
      const note = { by: authorOf(row), at };
      return new Map(changedValues(former, row).map(({ path }) => [path, changes.get(path) ?? note]));
    });
  }

  /** The author and time of the last change to each value of a release. */
  async lastChanges(id: NamespaceId, number: bigint): Promise<ChangeNotes> {
    const [version] = await this.versions([releaseKey(id, number)]);
    const found = version && (await this.fromRelease('last', version, (row) => this.searchBack(id, row)));
    return found ?? new Map();
  }

  /** Empty when the previous release has been pruned, because its settings are unknown. */
  private async settingsOf(id: NamespaceId, row: ReleaseRow): Promise<Pick<Preview, 'settings'>> {
    if (row.basedOn === 0n) return settingChanges(undefined, row);
    const [version] = await this.versions([releaseKey(id, row.basedOn)]);
    const former = version && (await this.head(version));
    return former === undefined ? {} : settingChanges(former, row);
  }

  private async searchBack(id: NamespaceId, release: ReleaseRow): Promise<ChangeNotes> {
    const found = new Map<string, ChangeNote>();
    const open = new Set(valuesOf(release)?.keys());
    let { number } = release;
    for (let looked = 0; number > 0n && open.size > 0 && looked < releasesMax; looked += 1) {
      const [version] = await this.versions([releaseKey(id, number)]);
      const notes = version && (await this.notes(id, version));
      if (version === undefined || notes === undefined) break;
      for (const [path, note] of notes) if (open.delete(path)) found.set(path, note);
      number = (await this.head(version))?.basedOn ?? 0n;
    }
    return found;
  }

  private async versions(keys: readonly string[]): Promise<readonly (RowVersion | undefined)[]> {
    const { results } = await this.client.kv
      .txn()
      .do(...keys.map((key) => op.range(key, { keysOnly: true })))
      .commit();
    // A release whose row has a lease was never current.
    return results.map((result) =>
      result.kind === 'range' ? result.entries.find(({ lease }) => lease === 0n) : undefined,
    );
  }

  private fromRelease<Value>(
    fact: string,
    version: RowVersion,
    derive: (row: ReleaseRow) => Value | Promise<Value>,
  ): Promise<Value | undefined> {
    return this.from(fact, version, (text) => derive(decodeRelease(text)));
  }

  private async from<Value>(
    fact: string,
    { key, modRevision }: RowVersion,
    derive: (text: string) => Value | Promise<Value>,
  ): Promise<Value | undefined> {
    const known = this.cache.get(cacheKey(fact, { key, modRevision }));
    if (known !== undefined) return known.value as Value;
    const entry = await this.client.kv.get(key);
    return entry === null ? undefined : this.remember(fact, entry, await derive(entry.text));
  }

  private remember<Value>(fact: string, version: RowVersion, derived: Value): Value {
    // Parsed strings can be slices that keep their whole document in memory. A copy does not.
    const copy = serialize(derived);
    const value = deserialize(copy) as Value;
    this.cache.set(cacheKey(fact, version), { value }, { size: 3 * copy.length + 400 });
    return value;
  }
}

function cacheKey(fact: string, { key, modRevision }: RowVersion): string {
  return `${fact} ${modRevision} ${key}`;
}

function headOf({ content: _content, changes: _changes, ...head }: ReleaseRow): ReleaseHead {
  return head;
}

export function authorOf({ by, author }: ReleaseHead): Actor {
  return by ?? { kind: 'person', name: author, verified: false };
}
