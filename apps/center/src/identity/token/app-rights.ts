import { type AppRights, type KeyRight } from '@conclave/center-api';
import {
  encodeSegment,
  formatRef,
  instancesPrefix,
  namespacePrefix,
  type NamespaceRef,
  parseRef,
  scopePrefix,
} from '@conclave/config-model';
import { Injectable } from '@nestjs/common';
import { StoreClients } from '../../platform/member/store-clients.js';
import { includesRef } from '../../platform/namespace/dependents.js';
import { LinkGraph } from '../../platform/namespace/link-graph.js';
import { isPublic, isSharedWith } from '../../platform/namespace/sharing.js';
import { releasesPrefix } from '../../platform/namespace/stored-namespace.js';
import { StoreClient } from '../../platform/runtime/runtime.js';
import { LiveRows, ofKind } from '../../platform/store/live-rows.js';
import { GrantRecords } from './grant-records.js';
import { declaredRights, withFamily } from './proposed-rights.js';
import { usedRights } from './used-rights.js';

/** An app in one environment. */
export interface AppPlace {
  readonly env: string;
  readonly app: string;
}

/** Finds the rights that the instances of an app need. */
@Injectable()
export class AppRightsFinder {
  constructor(
    private readonly client: StoreClient,
    private readonly rows: LiveRows,
    private readonly clients: StoreClients,
    private readonly records: GrantRecords,
  ) {}

  /** @param granted The rights of the app's tokens. What they have may be in use, although nobody saw it lately. */
  async find(place: AppPlace, granted: readonly KeyRight[]): Promise<AppRights> {
    const { clients } = await this.clients.list();
    const seen = clients
      .filter(({ client }) => client.app === place.app && client.env === place.env)
      .flatMap(({ keys }) => keys);
    const declared = declaredRights(
      ofKind(await this.rows.read('instances'), 'instance')
        .filter(({ key }) => key.id.env === place.env && key.id.app === place.app)
        .flatMap(({ row }) => row.coordination ?? []),
    );
    const fixed = new Set(declared.map(({ key }) => key));
    const computed = seen.map((right) => (fixed.has(right.key) ? right : withFamily(right)));
    const used = usedRights([...computed, ...declared, ...granted], place.env);
    return { always: await this.always(place), used };
  }

  /**
   * The rights that every token of an app has. Its own namespaces are one prefix, so that new ones are included.
   *
   * @param named namespaces that the token reads directly. Only shared ones are granted.
   */
  async always({ env, app }: AppPlace, named: readonly NamespaceRef[] = []): Promise<readonly KeyRight[]> {
    const own = `${encodeSegment(env, 'env')}/${encodeSegment(app, 'app')}/`;
    const { read, bases } = await this.foreign({ env, app }, named);
    return [
      ...[`/conclave/config/${own}`, `/conclave/releases/${own}`].map(readsPrefix),
      { key: instancesPrefix(env, app), isPrefix: true, access: 'readwrite' },
      appScopeRight({ env, app }),
      ...foreignRights({ env, app }, [...read, ...bases]),
    ];
  }

  /** The private namespaces that a new token would read without their owner's approval, because a release extends them. */
  async unshared({ env, app }: AppPlace): Promise<readonly NamespaceRef[]> {
    const { bases } = await this.foreign({ env, app });
    const areShared = await Promise.all(
      bases.map((base) => isSharedWith(this.client.kv, { ...base, env }, app)),
    );
    return bases.filter((_, at) => !areShared[at]);
  }

  /** Records which permissions a new token has only because of `extends`, so that they can be revoked later. */
  async recordBases(
    token: string,
    place: AppPlace,
    requested: readonly KeyRight[],
    named: readonly NamespaceRef[],
  ): Promise<void> {
    const { read, bases } = await this.foreign(place, named);
    for (const base of bases.filter((each) => !includesRef(read, each))) {
      const prefixes = foreignRights(place, [base])
        .map(({ key }) => key)
        .filter((prefix) => !requested.some(({ key }) => key === prefix));
      if (prefixes.length > 0) await this.records.replace({ token, base, revision: 0n }, { prefixes });
    }
  }

  /**
   * The namespaces that the app's instances read, and the bases of those and of its own namespaces. An instance writes
   * its own report, so a report grants only public namespaces.
   */
  private async foreign(
    { env, app }: AppPlace,
    named: readonly NamespaceRef[] = [],
  ): Promise<Record<'read' | 'bases', readonly NamespaceRef[]>> {
    const { kv } = this.client;
    const documents = await this.rows.read('config');
    const graph = new LinkGraph([...ofKind(documents, 'current'), ...ofKind(documents, 'gray')], env);
    const linked = graph.namespaces(app).flatMap((ref) => graph.basesOf(ref));
    const reported = ofKind(await this.rows.read('instances'), 'instance')
      .filter(({ key }) => key.id.env === env && key.id.app === app)
      .flatMap(({ row }) => [...row.namespaces.keys()]);
    const read: NamespaceRef[] = [];
    for (const ref of [...new Set([...reported, ...named.map(formatRef)])].map(parseRef))
      if (await isPublic(kv, ref)) read.push(ref);
    const bases = await graph.withBasesWhere(
      [...linked, ...read, ...named],
      async (ref) => includesRef(linked, ref) || isSharedWith(kv, { ...ref, env }, app),
    );
    return { read, bases };
  }
}

/** The permission for the app's own locks, elections, topics, services and schedules. */
export function appScopeRight({ env, app }: AppPlace): KeyRight {
  return { key: scopePrefix({ kind: 'app', env, app }), isPrefix: true, access: 'readwrite' };
}

/** The rights to read namespaces of other apps. */
export function foreignRights({ env, app }: AppPlace, refs: readonly NamespaceRef[]): readonly KeyRight[] {
  const foreign = new Set(refs.filter((ref) => ref.app !== app).map(formatRef));
  return [...foreign].sort().flatMap((name) => {
    const id = { env, ...parseRef(name) };
    return [namespacePrefix(id), releasesPrefix(id)].map(readsPrefix);
  });
}

export function readsPrefix(key: string): KeyRight {
  return { key, isPrefix: true, access: 'read' };
}
