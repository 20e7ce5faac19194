import { type Entry, type Revision } from '@conclave/client';
import {
  chooseGray,
  ConfigModelError,
  decodeCurrent,
  decodeGray,
  type DocumentHead,
  formatRef,
  type GrayRow,
  type InstanceTraits,
  type NamespaceId,
  namespacePrefix,
  type NamespaceRef,
  parseKey,
} from '@conclave/config-model';
import { Injectable } from '@nestjs/common';
import { StoreClient } from '../../platform/runtime/runtime.js';
import { type LiveRow, LiveRows, ofKind } from '../../platform/store/live-rows.js';
import { SharedCalls } from './shared-calls.js';
import { WaitingPolls, type Watched } from './waiting-polls.js';

/** The current and gray releases of one namespace. */
export class NamespaceReleases {
  readonly prefix: string;
  /** The revision of its newest rule that has shards; 0n without one. */
  readonly shardedAt: Revision = 0n;
  private current: DocumentHead | ConfigModelError | undefined;
  private readonly rules = new Map<string, GrayRow>();

  constructor(
    readonly id: NamespaceId,
    entries: readonly Entry[],
  ) {
    this.prefix = namespacePrefix(id);
    for (const { key, text, modRevision } of entries) {
      const parsed = orModelError(() => parseKey(key));
      if (parsed instanceof ConfigModelError) continue;
      if (parsed?.kind === 'current') this.current = orModelError(() => decodeCurrent(text));
      if (parsed?.kind !== 'gray') continue;
      const row = orModelError(() => decodeGray(text, parsed.rule));
      // As in the SDK, an unreadable rule matches no instance.
      if (row instanceof ConfigModelError) continue;
      this.rules.set(parsed.rule, row);
      if (row.cohort !== undefined && modRevision > this.shardedAt) this.shardedAt = modRevision;
    }
  }

  /** Takes the whole cohort of each sharded rule from rows that are at least as new. False if a rollout has ended. */
  completeCohorts(config: readonly LiveRow[]): boolean {
    for (const [rule, row] of this.rules) {
      if (row.cohort === undefined) continue;
      const whole = ofKind(config, 'gray').find(({ key }) => key.rule === rule && key.id.env === this.id.env);
      if (whole === undefined) return false;
      this.rules.set(rule, { ...row, match: whole.row.match });
    }
    return true;
  }

  /** The bases of all of its releases. */
  get bases(): readonly NamespaceRef[] {
    const current = this.current instanceof ConfigModelError ? undefined : this.current;
    return [current, ...this.rules.values()].flatMap((head) => head?.extends ?? []);
  }

  /** @throws ConfigModelError for an unreadable release. Authorize the caller first. */
  headFor(traits: InstanceTraits | undefined): DocumentHead | undefined {
    const gray = traits && chooseGray(this.rules, traits);
    if (gray !== undefined) return gray.row;
    if (this.current instanceof ConfigModelError) throw this.current;
    return this.current;
  }
}

/** Some namespaces and their bases at one revision, so that it has all parts of a release or none. */
export interface Snapshot extends Watched {
  /** By `app/namespace`. */
  readonly namespaces: ReadonlyMap<string, NamespaceReleases>;
}

/**
 * Reads from the store and not from the center's watch. So a response includes every release that has completed,
 * and a client that alternates between members never returns to an older one.
 */
@Injectable()
export class ReleaseSnapshots {
  private readonly calls = new SharedCalls<Snapshot>();

  constructor(
    private readonly client: StoreClient,
    private readonly polls: WaitingPolls,
    private readonly rows: LiveRows,
  ) {}

  /** @param refs at least one. */
  read(env: string, refs: readonly NamespaceRef[]): Promise<Snapshot> {
    return this.calls.next(JSON.stringify([env, refs]), () => this.load(env, refs));
  }

  private async load(env: string, refs: readonly NamespaceRef[]): Promise<Snapshot> {
    const { changes } = this.polls;
    const namespaces = new Map<string, NamespaceReleases>();
    const read = async (ref: NamespaceRef, at?: { revision: Revision }): Promise<Revision> => {
      const id = { env, ...ref };
      const { entries, revision } = await this.client.kv.range(namespacePrefix(id), { prefix: true, ...at });
      namespaces.set(formatRef(ref), new NamespaceReleases(id, entries));
      return revision;
    };
    const revision = await read(refs[0]!);
    const readMissing = (wanted: readonly NamespaceRef[]): Promise<unknown> => {
      const distinct = [...new Map(wanted.map((ref) => [formatRef(ref), ref]))];
      const missing = distinct.filter(([name]) => !namespaces.has(name));
      return Promise.all(missing.map(([, ref]) => read(ref, { revision })));
    };
    await readMissing(refs);
    await readMissing([...namespaces.values()].flatMap(({ bases }) => bases));
    if (!(await this.completeCohorts([...namespaces.values()]))) return this.load(env, refs);
    return { namespaces, changes, prefixes: [...namespaces.values()].map(({ prefix }) => prefix) };
  }

  private async completeCohorts(all: readonly NamespaceReleases[]): Promise<boolean> {
    const newest = all.reduce((most, { shardedAt }) => (shardedAt > most ? shardedAt : most), 0n);
    if (newest === 0n) return true;
    const config = await this.rows.read('config', newest);
    return all.every((releases) => releases.completeCohorts(config));
  }
}

function orModelError<T>(read: () => T): T | ConfigModelError {
  try {
    return read();
  } catch (error) {
    if (error instanceof ConfigModelError) return error;
    throw error;
  }
}
