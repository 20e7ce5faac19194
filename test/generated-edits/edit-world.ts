import { CenterClient, type NamespaceName } from '@conclave/center-api';
import { op } from '@conclave/client';
import { setParseCache } from '@conclave/config-model';
import { RolloutService } from '../../apps/center/src/release/rollout/rollout.service.js';
import { root, SecretWorld } from '../../apps/center/src/testing/secret-world.js';
import { bases } from './documents.js';
import { type Leaves, leavesOf, type Snapshot, snapshotOf } from './oracle.js';

/** A namespace as a user sees it. */
export interface State {
  readonly current: Snapshot;
  /** Equals `current` without a draft. */
  readonly draft: Snapshot;
  readonly revision: string;
  readonly releases: number;
  readonly conflicts: readonly string[];
}

interface StoredText {
  readonly format: string;
  readonly content: string;
  readonly extends: readonly string[];
}

const baseTexts: Readonly<Record<(typeof bases)[number], string>> = {
  'shop/vault': 'token: base-token\nmail:\n  key: base-key\n  from: shop\n',
  'shop/regions': 'region: eu\n',
  'shop/zones': 'zone: a\n',
};

/** A real config center on the in-memory store, with released bases in `prod`. Several seeds share it. */
export class EditWorld {
  /** The leaves of each base. A secret is `secret:` and its cleartext. */
  readonly bases = new Map<string, Leaves>();
  readonly client: CenterClient;
  private readonly cleartexts = new Map<string, string>();
  private readonly snapshots = new Map<string, Snapshot>();

  private constructor(readonly secrets: SecretWorld) {
    const fetch: typeof globalThis.fetch = async (url, { method = 'GET', body, headers } = {}) => {
      const response = await secrets.center.app.inject({
        method: method as 'GET',
        url: url as string,
        headers: Object.fromEntries(new Headers(headers)),
        ...(typeof body === 'string' && { payload: body }),
      });
      return new Response(response.body, { status: response.statusCode });
    };
    this.client = new CenterClient({ url: '', fetch, author: { kind: 'person', name: 'root' } });
  }

  static async open(): Promise<EditWorld> {
    const secrets = await SecretWorld.openWithFakeTime();
    await secrets.center.close();
    secrets.center = await secrets.openCenter(secrets.keyring, { hasRoutes: true });
    await secrets.center.app.getHttpAdapter().getInstance().ready();
    const world = new EditWorld(secrets);
    for (const [name, content] of Object.entries(baseTexts)) {
      const id = await world.create(name.slice('shop/'.length));
      const encrypt = content.includes('token') ? ['token', 'mail.key'] : [];
      await world.center.drafts.save(root, id, { content, encrypt, seen: '0' });
      await world.center.releases.release(root, { env: id.env, documents: [id] });
      world.bases.set(name, new Map(leavesOf((await world.read(id)).current.tree)));
    }
    return world;
  }

  get center(): SecretWorld['center'] {
    return this.secrets.center;
  }

  get rollouts(): RolloutService {
    return this.center.app.get(RolloutService);
  }

  async create(namespace: string): Promise<NamespaceName> {
    await this.center.catalogue.createNamespace(root, 'shop', { name: namespace, isPublic: true });
    return { env: 'prod', app: 'shop', namespace };
  }

  /** Deletes a seed's rows, because the in-memory store scans all keys for each request. */
  async remove({ namespace }: NamespaceName): Promise<void> {
    const { kv } = this.secrets.client;
    const { entries } = await kv.range('/conclave/', { prefix: true, keysOnly: true });
    const own = entries.filter(({ key }) => key.split('/').includes(namespace));
    await kv
      .txn()
      .do(
        ...own.map(({ key }) => op.delete(key)),
        ...['audit', 'rollouts'].map((family) => op.delete(`/conclave/${family}/`, { prefix: true })),
      )
      .commit();
    setParseCache(new Map());
  }

  async read(id: NamespaceName): Promise<State> {
    const { current, draft } = await this.center.drafts.read(root, id);
    const released = await this.snapshot(
      id,
      current ?? { format: 'yaml', content: '', extends: [] },
      undefined,
    );
    return {
      current: released,
      draft: draft === null ? released : await this.snapshot(id, draft, 'draft'),
      revision: draft?.revision ?? '0',
      releases: Number(current?.release ?? 0),
      conflicts: draft?.conflicts?.map(({ path }) => path) ?? [],
    };
  }

  private async snapshot(id: NamespaceName, stored: StoredText, from: string | undefined): Promise<Snapshot> {
    const key = JSON.stringify([stored.format, stored.content, stored.extends]);
    if (!this.snapshots.has(key))
      this.snapshots.set(
        key,
        snapshotOf(stored.format, await this.decrypted(id, stored, from), stored.extends),
      );
    return this.snapshots.get(key)!;
  }

  private async decrypted(
    id: NamespaceName,
    { content }: StoredText,
    from: string | undefined,
  ): Promise<string> {
    const ciphertexts = content.match(/enc:v1:[^\s"',}]+/g) ?? [];
    if (ciphertexts.some((text) => !this.cleartexts.has(text))) {
      const { servers = [], ...rest } = snapshotOf('yaml', content, []).tree;
      for (const [path, json] of leavesOf({ ...rest, servers: { ...(servers as object) } })) {
        const text = String(JSON.parse(json));
        if (text.startsWith('enc:') && !this.cleartexts.has(text))
          this.cleartexts.set(text, await this.secrets.reveal(id, path, from));
      }
    }
    return ciphertexts.reduce(
      (text, each) => text.replace(each, `secret:${this.cleartexts.get(each)}`),
      content,
    );
  }
}
