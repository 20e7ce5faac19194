import { type Revision } from '@conclave/client';
import {
  currentKey,
  decodeCurrent,
  formatRef,
  type NamespaceId,
  type NamespaceRef,
  type ReleaseRow,
} from '@conclave/config-model';
import { includesRef } from '../../platform/namespace/dependents.js';
import { canViewReleased, type RoleHolder } from '../../platform/namespace/sharing.js';
import { readRelease } from '../../platform/namespace/stored-namespace.js';
import { type StoreClient } from '../../platform/runtime/runtime.js';
import { type PublicRefs } from '../../platform/store/public-namespaces.js';
import { type Layer, type Layers, type Version } from './effective-values.js';
import { publicContent, type PublicPast, readPublicPast } from './public-past.js';
import { type ReleaseChain } from './release-chain.js';
import { type ReleaseChains } from './release-chains.js';

interface NumberedLayer extends Layer {
  /** Set for the current release. */
  readonly release?: bigint;
  readonly revision?: Revision;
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

  /** The current releases. */
  at(): Layers {
    return ({ app, namespace }) =>
      this.once(formatRef({ app, namespace }), () => this.read({ env: this.env, app, namespace }));
  }

  /** The releases that were current at a revision. */
  atRevision(chains: ReleaseChains, revision: Revision): Layers {
    return (ref) =>
      this.once(`${formatRef(ref)}@${revision}`, async () => {
        const current: NumberedLayer | undefined = await this.at()(ref);
        if (current === undefined || (current.revision ?? 0n) <= revision) return current;
        const chain = await chains.read(current.id);
        const release = chain.at({ revision });
        // The row of a large release is created before it becomes current.
        const isStaged = typeof release === 'object' && release.head.number === current.release;
        return isStaged ? this.numbered(ref, release.head.basedOn) : this.inChain(chain, release);
      });
  }

  /** The document for a result of {@link ReleaseChain.at}. */
  async inChain({ id }: ReleaseChain, release: ReturnType<ReleaseChain['at']>): Promise<Layer | undefined> {
    if (release === 'unknown') return goneLayer(id, (await this.at()(id))?.format ?? 'yaml');
    return release && this.numbered(id, release.head.number);
  }

  /** The environment with these documents in place of those of `others`. */
  with(documents: readonly (Version & { readonly id: NamespaceId })[], others: Layers = this.at()): Layers {
    return async (ref) => {
      const proposed = documents.find(({ id }) => includesRef([id], ref));
      if (proposed === undefined) return others(ref);
      return { ...proposed, isVisible: this.caller.may('viewer', proposed.id) };
    };
  }

  /** One release, current or earlier. Undefined for release 0, and for a namespace without releases. */
  numbered({ app, namespace }: NamespaceRef, number: bigint): Promise<Layer | undefined> {
    return this.once(`${formatRef({ app, namespace })}#${number}`, () =>
      this.readNumbered({ env: this.env, app, namespace }, number),
    );
  }

  /** Undefined unless the namespace is public. */
  async publicPast(id: NamespaceId): Promise<PublicPast | undefined> {
    const current = await this.at()(id);
    if (current?.isVisible !== true) return undefined;
    const past = this.pasts.get(formatRef(id)) ?? readPublicPast(this.client, id, current);
    this.pasts.set(formatRef(id), past);
    return past;
  }

  private once(key: string, read: () => Promise<Layer | undefined>): Promise<Layer | undefined> {
    const layer = this.known.get(key) ?? read();
    this.known.set(key, layer);
    return layer;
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

  private async read(id: NamespaceId): Promise<NumberedLayer | undefined> {
    const entry = await this.client.kv.get(currentKey(id));
    if (entry === null) return undefined;
    const row = decodeCurrent(entry.text);
    const content = row.content ?? (await readRelease(this.client, id, row.release))?.content ?? '';
    return {
      ...row,
      content,
      id,
      revision: entry.modRevision,
      isVisible: canViewReleased(this.caller, id, this.publics.has(formatRef(id))),
    };
  }
}

/** Only for the namespaces of the caller's own apps: a base's public past is limited to the teams that used it. */
export function withPublicPast(layers: Layers): Layers {
  return async (ref) => {
    const layer = await layers(ref);
    return layer?.wasPublic === true ? { ...layer, isVisible: true } : layer;
  };
}

function goneLayer(id: NamespaceId, format: Layer['format']): Layer {
  return { id, format, content: '', extends: [], isVisible: false, isGone: true };
}
