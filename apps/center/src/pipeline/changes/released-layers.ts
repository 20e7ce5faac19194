import { type Revision } from '@conclave/client';
import {
  currentKey,
  decodeCurrent,
  decodeRelease,
  formatRef,
  type NamespaceId,
  type NamespaceRef,
  releaseKey,
  type ReleaseRow,
} from '@conclave/config-model';
import { includesRef } from '../../platform/namespace/dependents.js';
import { canViewReleased, type RoleHolder } from '../../platform/namespace/sharing.js';
import { readRelease, releasesPrefix } from '../../platform/namespace/stored-namespace.js';
import { type StoreClient } from '../../platform/runtime/runtime.js';
import { type PublicRefs } from '../../platform/store/public-namespaces.js';
import { type Layer, type Layers, type Version } from './effective-values.js';
import { publicContent, type PublicPast, readPublicPast } from './public-past.js';

interface NumberedLayer extends Layer {
  /** Set for the current release. */
  readonly release?: bigint;
}

/** The releases of one environment, now or at an earlier revision. It lives for one request. */
export class ReleasedLayers {
  private readonly known = new Map<string, Promise<Layer | undefined>>();
  private readonly pasts = new Map<string, Promise<PublicPast | undefined>>();

  constructor(
    private readonly client: Pick<StoreClient, 'kv'>,
    private readonly env: string,
    private readonly caller: RoleHolder,
    private readonly publics: PublicRefs,
  ) {}

  /** @param revision default: now. */
  at(revision?: Revision): Layers {
    return ({ app, namespace }) => {
      const key = `${formatRef({ app, namespace })}@${revision}`;
      const layer = this.known.get(key) ?? this.read({ env: this.env, app, namespace }, revision);
      this.known.set(key, layer);
      return layer;
    };
  }

  /** The environment with these documents. @param revision that of all others; default: now. */
  with(documents: readonly (Version & { readonly id: NamespaceId })[], revision?: Revision): Layers {
    const others = this.at(revision);
    return async (ref) => {
      const proposed = documents.find(({ id }) => includesRef([id], ref));
      if (proposed === undefined) return others(ref);
      return { ...proposed, isVisible: this.caller.may('viewer', proposed.id) };
    };
  }

  /** One release, current or earlier. Undefined for release 0, and for a namespace without releases. */
  numbered({ app, namespace }: NamespaceRef, number: bigint): Promise<Layer | undefined> {
    const key = `${formatRef({ app, namespace })}#${number}`;
    const layer = this.known.get(key) ?? this.readNumbered({ env: this.env, app, namespace }, number);
    this.known.set(key, layer);
    return layer;
  }

  /** Undefined unless the namespace is public. */
  async publicPast(id: NamespaceId): Promise<PublicPast | undefined> {
    const current = await this.at()(id);
    if (current?.isVisible !== true) return undefined;
    const past = this.pasts.get(formatRef(id)) ?? readPublicPast(this.client, id, current);
    this.pasts.set(formatRef(id), past);
    return past;
  }

  private async readNumbered(id: NamespaceId, number: bigint): Promise<Layer | undefined> {
    const current: NumberedLayer | undefined = number === 0n ? undefined : await this.at()(id);
    if (current === undefined || current.release === number) return current;
    const release = await readRelease(this.client, id, number);
    if (release === undefined) return goneLayer(id, current.format);
    return this.earlier(id, release, current.release ?? 0n);
  }

  private async earlier(id: NamespaceId, release: ReleaseRow, current: bigint): Promise<Layer> {
    const layer = { ...release, id, isVisible: this.caller.may('viewer', id) };
    const past = layer.isVisible ? undefined : await this.publicPast(id);
    const wasPublic = past !== undefined && release.number >= past.from && release.number < current;
    const content = wasPublic ? publicContent(release, past) : undefined;
    return content === undefined ? layer : { ...layer, content, wasPublic: true };
  }

  private async read(id: NamespaceId, revision: Revision | undefined): Promise<Layer | undefined> {
    const entry = await this.client.kv.get(currentKey(id));
    if (entry === null) return undefined;
    const row = decodeCurrent(entry.text);
    if (revision !== undefined && entry.modRevision > revision) {
      const release = await this.releaseAt(id, revision, row.release);
      if (release === undefined && entry.createRevision <= revision) return goneLayer(id, row.format);
      return release && this.earlier(id, release, row.release);
    }
    const content = row.content ?? (await readRelease(this.client, id, row.release))?.content ?? '';
    return {
      ...row,
      content,
      id,
      isVisible: canViewReleased(this.caller, id, this.publics.has(formatRef(id))),
    };
  }

  /**
   * Undefined before the first release, and when that release is no longer retained. A purge of cleartext rewrites
   * rows, so only their creation shows their order.
   */
  private async releaseAt(
    id: NamespaceId,
    maxCreateRevision: Revision,
    current: bigint,
  ): Promise<ReleaseRow | undefined> {
    const { kv } = this.client;
    const { entries } = await kv.range(releasesPrefix(id), {
      rangeEnd: releaseKey(id, current),
      keysOnly: true,
      maxCreateRevision,
    });
    const last = entries.findLast(({ lease }) => lease === 0n);
    const entry = last && (await kv.get(last.key));
    return entry ? decodeRelease(entry.text) : undefined;
  }
}

/** Only for the namespaces of the caller's own apps: a base's public past is limited to the teams that used it. */
export function withPublicPast(layers: Layers): Layers {
  return async (ref) => {
    const layer = await layers(ref);
    return layer?.wasPublic === true ? { ...layer, isVisible: true } : layer;
  };
}

export function goneLayer(id: NamespaceId, format: Layer['format']): Layer {
  return { id, format, content: '', extends: [], isVisible: false, isGone: true };
}
