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
import { StoreClients } from '../member/store-clients.js';
import { publicOnly } from '../namespace/sharing.js';
import { releasesPrefix } from '../publishing/in-force.js';
import { StoreClient } from '../runtime/runtime.js';
import { LiveRows, ofKind } from '../store/live-rows.js';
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
   * Namespaces of other apps are those that its own extend and the public ones that its instances read. An
   * instance writes its own report, so a report must never grant private access.
   */
  async always({ env, app }: AppPlace): Promise<readonly KeyRight[]> {
    const own = `${encodeSegment(env, 'env')}/${encodeSegment(app, 'app')}/`;
    const documents = await this.rows.read('config');
    const extended = [...ofKind(documents, 'current'), ...ofKind(documents, 'gray')]
      .filter(({ key }) => key.id.env === env && key.id.app === app)
      .flatMap(({ row }) => row.extends);
    const read = ofKind(await this.rows.read('instances'), 'instance')
      .filter(({ key }) => key.id.env === env && key.id.app === app)
      .flatMap(({ row }) => [...row.namespaces.keys()].map(parseRef));
    return [
      ...[`/conclave/config/${own}`, `/conclave/releases/${own}`].map(readsPrefix),
      { key: instancesPrefix(env, app), isPrefix: true, access: 'readwrite' },
      appScopeRight({ env, app }),
      ...foreignRights({ env, app }, [...extended, ...(await publicOnly(this.client.kv, read))]),
    ];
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

function readsPrefix(key: string): KeyRight {
  return { key, isPrefix: true, access: 'read' };
}
