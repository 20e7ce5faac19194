import { compare, type Revision } from '@conclave/client';
import {
  type AppId,
  dataKeyIdsIn,
  encodeSegment,
  formatRef,
  type InstanceRow,
  type NamespaceId,
  namespacePrefix,
} from '@conclave/config-model';
import { Injectable, type OnModuleInit } from '@nestjs/common';
import { dependentsOf } from '../../platform/namespace/dependents.js';
import { readAccess } from '../../platform/namespace/sharing.js';
import { readNamespace } from '../../platform/namespace/stored-namespace.js';
import { StoreClient } from '../../platform/runtime/runtime.js';
import { LiveRows, ofKind } from '../../platform/store/live-rows.js';
import { Readership, type Widening } from '../../platform/store/readership.js';
import { StoreWriter } from '../../platform/store/store-writer.js';
import { Tombstones } from '../../platform/store/tombstones.js';
import { ReadSet } from '../publishing/read-set.js';
import { chunksOf, KeyCopies } from './key-copies.js';
import { KeyStore, type StoredKeys } from './key-store.js';
import { isSecretsDisabled } from './master-keyring.js';

/** Apps that use a namespace. */
export interface Users {
  /** Through `extends` in one of their own namespaces. */
  readonly linked: readonly string[];
  /** Through their instances only. They stay readers while no instance runs. */
  readonly direct: readonly string[];
}

const nobody: Users = { linked: [], direct: [] };

/**
 * Decides which apps get a namespace's data keys: its owner, and the apps that use it and may read it.
 *
 * Invariant: an app is recorded as a reader before it gets a copy, so a former reader is always noticed.
 */
@Injectable()
export class KeyReaders implements OnModuleInit {
  constructor(
    private readonly client: StoreClient,
    private readonly writer: StoreWriter,
    private readonly rows: LiveRows,
    private readonly tombstones: Tombstones,
    private readonly readership: Readership,
    private readonly keys: KeyStore,
    private readonly copies: KeyCopies,
  ) {}

  onModuleInit(): void {
    this.readership.onWidened((widening) => this.reconcile(widening));
  }

  /** Without the master key, the next release through a center that has it distributes the keys. */
  private async reconcile(widening: Widening): Promise<void> {
    const current = ofKind(await this.rows.read('config'), 'current');
    const deletions = await this.tombstones.read();
    const reader = 'ref' in widening ? widening.reader : undefined;
    const isAffected = (id: NamespaceId): boolean =>
      'ref' in widening
        ? formatRef(id) === formatRef(widening.ref) && id.env === (reader ?? id).env
        : id.app !== widening.restoredApp && !deletions.hides(id);
    const future = { linked: [], direct: reader === undefined ? [] : [reader.app] };
    try {
      for (const { key } of current) if (isAffected(key.id)) await this.distribute(key.id, future);
    } catch (error) {
      if (!isSecretsDisabled(error)) throw error;
    }
  }

  /** Gives the data keys to all authorized users. @param future users that a release is about to add. */
  distribute(id: NamespaceId, future = nobody): Promise<StoredKeys> {
    return this.writer.retry('the keys', async () => {
      const stored = await this.keys.read(id);
      if (stored.keys.length === 0) return stored;
      const wanted = await this.authorized(id, stored, merged(await this.users(id), future));
      const readers = distinct([...stored.readers, ...wanted.linked, ...wanted.direct]);
      const directReaders = distinct([...stored.directReaders, ...wanted.direct]);
      const isSame =
        readers.length === stored.readers.length && directReaders.length === stored.directReaders.length;
      const next = isSame ? stored : await this.keys.change(stored, { row: { readers, directReaders } });
      return next !== undefined && (await this.copies.complete(id, next)) ? next : undefined;
    });
  }

  /** The keys for encrypting. If a reader has left, a new data key is added, which that reader never gets. */
  async forEncrypting(id: NamespaceId): Promise<StoredKeys> {
    await this.writer.retry('the keys', async () => {
      const stored = await this.keys.ensure(id);
      const users = await this.users(id);
      const { linked, direct } = await this.authorized(id, stored, users);
      const [gone, more] = chunksOf(
        stored.readers.filter((app) => !linked.includes(app) && !direct.includes(app)),
      );
      if (gone === undefined) return true;
      const using = [...users.linked, ...users.direct, ...stored.directReaders];
      const kept = { apps: using, keyIds: await this.releasedKeyIds(id) };
      const next = await this.remove(stored, gone, users.revision, kept);
      return next !== undefined && more === undefined ? true : undefined;
    });
    return this.distribute(id);
  }

  /**
   * Removes readers and adds a data key. Resolves with undefined after a concurrent change.
   *
   * @param seen the revision at which the apps did not use the namespace.
   * @param kept the copies that stay, so that an edit of the draft cannot stop an app from starting.
   */
  async remove(
    stored: StoredKeys,
    apps: readonly string[],
    seen: Revision,
    kept?: { readonly apps: readonly string[]; readonly keyIds: readonly string[] },
  ): Promise<StoredKeys | undefined> {
    const { env } = stored.owner;
    const stays = (app: string): boolean => !apps.includes(app);
    const deletions = await this.tombstones.read();
    // Nothing else shows what a deleted app has read directly, and it needs the new keys if it is restored.
    const mayReturn = (app: string): boolean => kept !== undefined && deletions.hides({ app });
    const next = await this.keys.change(stored, {
      addsKey: true,
      row: {
        readers: stored.readers.filter(stays),
        directReaders: stored.directReaders.filter((app) => stays(app) || mayReturn(app)),
      },
      conditions: apps.map((app) =>
        compare.modRevision(configPrefix({ env, app }), { prefix: true }).lessThan(seen + 1n),
      ),
    });
    if (next === undefined) return undefined;
    const all = stored.keys.map((key) => key.id);
    for (const app of apps) {
      const unused = kept?.apps.includes(app) === true ? all.filter((id) => !kept.keyIds.includes(id)) : all;
      await this.copies.delete(next, [app], unused);
    }
    return next;
  }

  /** The keys of the current and gray releases. */
  private async releasedKeyIds(id: NamespaceId): Promise<readonly string[]> {
    const { entries } = await this.client.kv.range(`${namespacePrefix(id)}gray/`, { prefix: true });
    const { current } = await readNamespace(this.client, id, { includesDeleted: true });
    return [current?.content ?? '', ...entries.map(({ text }) => text)].flatMap(dataKeyIdsIn);
  }

  /** The apps that use a namespace now, whether or not it is shared with them. */
  async users(id: NamespaceId): Promise<Users & { readonly revision: Revision }> {
    const { entries, revision } = await this.rows.view('config');
    const config = [...entries.values()].map(({ value }) => value);
    const dependents = dependentsOf([...ofKind(config, 'current'), ...ofKind(config, 'gray')], id);
    const direct = ofKind(await this.rows.read('instances'), 'instance')
      .filter(({ key, row }) => key.id.env === id.env && readsDirectly(key.id.app, row, formatRef(id)))
      .map(({ key }) => key.id.app);
    return { linked: distinct(dependents.map((each) => each.id.app)), direct: distinct(direct), revision };
  }

  /** A link to a private namespace keeps its keys, but only the owner's approval gives it the first one. */
  private async authorized(id: NamespaceId, stored: StoredKeys, users: Users): Promise<Users> {
    const reads = new ReadSet(this.client);
    const deletions = await this.tombstones.read();
    const graph = await this.readership.graph(id.env);
    const shared = async (apps: readonly string[]): Promise<readonly string[]> => {
      const found: string[] = [];
      for (const app of distinct(apps)) {
        if (app === id.app || deletions.hides({ app })) continue;
        const access = await readAccess(reads, graph, id, app);
        if (access === 'shared' || (access === 'linked' && stored.readers.includes(app))) found.push(app);
      }
      return found;
    };
    return {
      linked: await shared(users.linked),
      direct: await shared([...stored.directReaders, ...users.direct]),
    };
  }
}

/** True when the instance requests the namespace, or another app's namespace that extends it. */
function readsDirectly(app: string, { namespaces }: InstanceRow, name: string): boolean {
  const own = `${encodeSegment(app)}/`;
  return [...namespaces].some(
    ([asked, applied]) => asked === name || (!asked.startsWith(own) && applied.extends?.has(name) === true),
  );
}

function configPrefix({ env, app }: AppId): string {
  return `/conclave/config/${encodeSegment(env)}/${encodeSegment(app)}/`;
}

function merged(a: Users, b: Users): Users {
  return { linked: [...a.linked, ...b.linked], direct: [...a.direct, ...b.direct] };
}

function distinct(apps: readonly string[]): readonly string[] {
  return [...new Set(apps)].sort();
}
