import { type ChangedValue, maskedChanges } from '@conclave/center-api';
import { compare, op } from '@conclave/client';
import {
  currentKey,
  draftKey,
  type NamespaceId,
  type NamespaceRef,
  SecretPaths,
} from '@conclave/config-model';
import { Injectable } from '@nestjs/common';
import { append } from '../../platform/namespace/link-graph.js';
import { StoreClient } from '../../platform/runtime/runtime.js';
import { LastResults } from '../../platform/store/last-results.js';
import { LiveRows, ofKind } from '../../platform/store/live-rows.js';
import { StoreWriter } from '../../platform/store/store-writer.js';
import { refOf } from '../instance/report-messages.js';
import { type AppId, type Build, DeclaredBuilds } from './declared-builds.js';
import { decodeFlags, encodeFlags, secretFlagsKey } from './secret-flags.js';

type Flag = readonly [namespace: string, path: string];

/** By the key of the namespace's current release. */
type GrayBases = ReadonlyMap<string, readonly NamespaceRef[]>;

/** Bounds the work for one app, whatever its instances report. */
const flagsMax = 10_000;
/** Concurrent reads share their socket writes and the store's confirmation of its leader. Each can load a large report. */
const namespacesAtOnce = 16;

/**
 * The paths that an app's own classes mark as secret. Reports of other apps never count. It does not authorize.
 *
 * Masks are applied when a response is built, because a flag can arrive after a release has stored its diff.
 */
@Injectable()
export class DeclaredSecrets {
  private readonly grayLinks = new LastResults<GrayBases>();

  constructor(
    private readonly client: StoreClient,
    private readonly writer: StoreWriter,
    private readonly rows: LiveRows,
    private readonly builds: DeclaredBuilds,
  ) {}

  async of(id: NamespaceId): Promise<SecretPaths> {
    const [entry, builds] = await Promise.all([
      this.client.kv.get(secretFlagsKey(id.env, id.app)),
      this.builds.newest(id),
    ]);
    const flags = await this.flags(id, decodeFlags(entry?.text), builds, true);
    return new SecretPaths(flags.filter(([namespace]) => namespace === id.namespace).map(([, path]) => path));
  }

  /** Like {@link of} for a page with many namespaces, by the key of each one's current release. */
  async ofEach(ids: readonly NamespaceId[]): Promise<ReadonlyMap<string, SecretPaths>> {
    const distinct = [...new Map(ids.map((id) => [currentKey(id), id]))];
    const found = new Map<string, SecretPaths>();
    for (let from = 0; from < distinct.length; from += namespacesAtOnce) {
      const batch = distinct.slice(from, from + namespacesAtOnce);
      await Promise.all(batch.map(async ([key, id]) => found.set(key, await this.of(id))));
    }
    return found;
  }

  async masked<Holder extends { readonly changes: readonly ChangedValue[] }>(
    id: NamespaceId,
    holder: Holder,
  ): Promise<Holder> {
    if (holder.changes.length === 0) return holder;
    return { ...holder, changes: maskedChanges(holder.changes, await this.of(id)) };
  }

  /** Stores the flags of these builds, so that they outlast them. Safe with several centers. */
  async persist(id: AppId, builds: readonly Build[]): Promise<void> {
    const key = secretFlagsKey(id.env, id.app);
    await this.writer.retry('the secret flags', async () => {
      const entry = await this.client.kv.get(key);
      const flags = await this.flags(id, decodeFlags(entry?.text), builds);
      const text = encodeFlags(flags);
      if (flags.length === 0 || text === entry?.text) return true;
      return this.writer.commit(
        [compare.modRevision(key).equals(entry?.modRevision ?? 0n)],
        [op.put(key, text)],
      );
    });
  }

  /** Call it before a namespace drops a base, whose history would otherwise lose the flags of that link. */
  async persistNewest(id: AppId): Promise<void> {
    await this.persist(id, await this.builds.newest(id));
  }

  private async flags(
    id: AppId,
    stored: readonly Flag[],
    builds: readonly Build[],
    withUnreleasedLinks: boolean = false,
  ): Promise<readonly Flag[]> {
    const flags = new Map(stored.map((flag) => [flag.join('\0'), flag]));
    const add = (flag: Flag): void => void (flags.size < flagsMax && flags.set(flag.join('\0'), flag));
    const reported = builds.flatMap(({ row }) => [...(row?.namespaces ?? [])]);
    if (reported.length === 0) return stored;
    const { entries } = await this.rows.view('config');
    const drafts = withUnreleasedLinks ? (await this.rows.view('drafts')).entries : undefined;
    for (const [name, { keys }] of reported) {
      const paths = keys.filter(({ secret }) => secret === true).map(({ path }) => path);
      const ref = paths.length === 0 ? undefined : refOf(name);
      if (ref?.app !== id.app) continue;
      // A class also reads the values that its namespace inherits.
      const own = { ...ref, env: id.env };
      const bases = [entries.get(currentKey(own)), drafts?.get(draftKey(own))].flatMap((entry) =>
        entry !== undefined && 'extends' in entry.value.row ? entry.value.row.extends : [],
      );
      if (withUnreleasedLinks) bases.push(...((await this.grayBases()).get(currentKey(own)) ?? []));
      for (const { namespace } of [ref, ...bases.filter(({ app }) => app === id.app)]) {
        for (const path of paths) add([namespace, path]);
      }
    }
    return [...flags.values()];
  }

  /** A rollout removes its drafts, and a draft can change during its trial. */
  private async grayBases(): Promise<GrayBases> {
    const rows = await this.rows.read('config');
    return this.grayLinks.of('all', [rows], () => {
      const bases = new Map<string, NamespaceRef[]>();
      for (const { key, row } of ofKind(rows, 'gray'))
        for (const base of row.extends) append(bases, currentKey(key.id), base);
      return bases;
    });
  }
}
