import { type ValueSource } from '@conclave/center-api';
import {
  type AppId,
  decodeRelease,
  type ExtendedRelease,
  type GrayRow,
  type KeptRelease,
  type NamespaceId,
  parseRef,
  releaseKey,
  rolloutOfRule,
  type SecretPaths,
  sourceLimits,
} from '@conclave/config-model';
import { type DeclaredSecrets } from '../../fleet/declared/declared-secrets.js';
import { type UseTest } from '../../fleet/declared/declared-use.js';
import { type NamespaceFilter } from '../../fleet/instance/report-messages.js';
import { type Layer } from '../../pipeline/changes/effective-values.js';
import { type ReleasedLayers } from '../../pipeline/changes/released-layers.js';
import { type RoleHolder } from '../../platform/namespace/sharing.js';
import { type StoreClient } from '../../platform/runtime/runtime.js';
import { Configuration, type Document } from './configuration.js';
import { type ReleaseHeads } from './release-heads.js';
import { identityOf, type RunningRelease } from './reported-path.js';

interface Context extends AppId {
  readonly caller: RoleHolder;
  readonly client: Pick<StoreClient, 'kv'>;
  readonly declared: DeclaredSecrets;
  readonly heads: ReleaseHeads;
  readonly layers: ReleasedLayers;
  readonly canView: NamespaceFilter;
  readonly uses: UseTest;
}

/** Bounds the work of one request, whatever instances report. */
const documentsMax = 500;

/**
 * Reads the releases that reports name. It lives for one request.
 *
 * Invariant: a report grants no access. Each document is authorized for the caller, and must have the reported hash.
 */
export class Configurations {
  readonly heads: ReleaseHeads;
  readonly canView: NamespaceFilter;
  readonly uses: UseTest;
  private readonly known = new Map<string, Configuration>();
  private readonly declared = new Map<string, Promise<SecretPaths>>();
  private room = documentsMax;

  constructor(private readonly context: Context) {
    ({ heads: this.heads, canView: this.canView, uses: this.uses } = context);
  }

  /** Undefined when the request has reached its limit. */
  async of(name: string, running: RunningRelease): Promise<Configuration | undefined> {
    const key = `${name} ${identityOf(running)}`;
    if (this.known.has(key)) return this.known.get(key);
    const count = 1 + (running.extends?.size ?? 0);
    if (count > this.room) return undefined;
    this.room -= count;
    const configuration = await Configuration.of(await this.documents(name, running));
    this.known.set(key, configuration);
    return configuration;
  }

  secretsOf(name: string): Promise<SecretPaths> {
    const paths = this.declared.get(name) ?? this.context.declared.of(this.idOf(name));
    this.declared.set(name, paths);
    return paths;
  }

  /** Local values belong to the instance's app, so a namespace that is merely public does not show them. */
  showsLocalValues(name: string): boolean {
    const { caller, env, app } = this.context;
    const ref = parseRef(name);
    return caller.may('viewer', { env, app, namespace: ref.app === app ? ref.namespace : '*' });
  }

  private async documents(name: string, running: RunningRelease): Promise<readonly Document[]> {
    if (running.isUnknown) return [{ withheld: 'not-reported', source: { kind: 'release' } }];
    if (running.release === 0n) return [];
    const own = await this.document(name, running, 'release');
    const bases = [...(running.extends ?? [])].filter(([base, { release }]) => base !== name && release > 0n);
    return [...(await Promise.all(bases.map(([base, each]) => this.document(base, each, 'base')))), own];
  }

  private async document(name: string, reported: KeptRelease, kind: 'release' | 'base'): Promise<Document> {
    // The same for all its releases, because a difference would reveal that there was one.
    if (!this.canView(name)) return { withheld: 'hidden', source: { kind }, identity: name };
    const id = this.idOf(name);
    const isViewer = this.context.caller.may('viewer', id);
    const released = await this.releasedLayer(id, reported);
    const [rule, row] =
      (released === undefined && isViewer ? this.heads.grayOf(name, reported) : undefined) ?? [];
    const layer = released ?? (row && (await this.grayLayer(id, row)));
    const release = { ...parseRef(name), release: reported.release.toString() };
    const source = {
      kind,
      ...(row?.trial !== undefined && { name: row.trial }),
      ...graySource(reported.gray ?? rule),
      release,
    };
    if (layer !== undefined) return { source, layer, secrets: await this.secretsOf(name) };
    return {
      source,
      withheld: isViewer ? 'not-retained' : 'hidden',
      identity: `${name} ${reported.release} ${reported.sha256}`,
    };
  }

  /** A number alone is not enough: an aborted rollout or a restored store leaves it to other content. */
  private async releasedLayer(
    id: NamespaceId,
    { release, sha256 }: ExtendedRelease,
  ): Promise<Layer | undefined> {
    const layer = await this.context.layers.numbered(id, release);
    if (layer === undefined || (!layer.isVisible && layer.wasPublic !== true)) return undefined;
    return 'sha256' in layer && layer.sha256 === sha256 ? layer : undefined;
  }

  /** A large trial has its content in a release row with a lease, which is not part of the history. */
  private async grayLayer(id: NamespaceId, row: GrayRow): Promise<Layer | undefined> {
    const entry =
      row.content === undefined ? await this.context.client.kv.get(releaseKey(id, row.release)) : null;
    const { content, sha256 } = entry === null ? row : decodeRelease(entry.text);
    return content === undefined || sha256 !== row.sha256
      ? undefined
      : { ...row, id, content, isVisible: true };
  }

  private idOf(name: string): NamespaceId {
    return { env: this.context.env, ...parseRef(name) };
  }
}

function graySource(reported: string | undefined): Partial<ValueSource> {
  if (reported === undefined) return {};
  const rule = reported.slice(0, sourceLimits.length);
  const rollout = rolloutOfRule(rule);
  if (rollout !== undefined) return { kind: 'rollout', name: rollout };
  return rule.startsWith('trial:') ? { kind: 'trial' } : { name: rule };
}
