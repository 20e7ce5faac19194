import { type AppId, formatRef, type NamespaceId, type NamespaceRef } from '@conclave/config-model';
import { Injectable } from '@nestjs/common';
import { TokenAccess } from '../member/token-access.js';
import { LinkGraph } from '../namespace/link-graph.js';
import { readAccess } from '../namespace/sharing.js';
import { StoreClient } from '../runtime/runtime.js';
import { LastResults } from './last-results.js';
import { LiveRows, ofKind } from './live-rows.js';
import { PublicNamespaces } from './public-namespaces.js';

/** A namespace that more apps may read, or that `reader` is going to read directly; or an app that may read again. */
export type Widening =
  | { readonly ref: NamespaceRef; readonly reader?: AppId }
  | { readonly restoredApp: string };

/** Gives the readers of a namespace what they need to read it. It must be idempotent. */
export type Reconciler = (widening: Widening) => Promise<void>;

/** Applies `readAccess` to the rows in memory. It does not authorize. */
@Injectable()
export class Readership {
  private readonly graphs = new LastResults<LinkGraph>();
  private readonly reconcilers: Reconciler[] = [];

  constructor(
    private readonly client: StoreClient,
    private readonly rows: LiveRows,
    private readonly publics: PublicNamespaces,
    private readonly tokens: TokenAccess,
  ) {}

  onWidened(reconciler: Reconciler): void {
    this.reconcilers.push(reconciler);
  }

  /** Call it after a write that lets apps read more. If it fails, repeating the request completes it. */
  async widened(widening: Widening): Promise<void> {
    for (const reconcile of this.reconcilers) await reconcile(widening);
  }

  async graph(env: string): Promise<LinkGraph> {
    const rows = await this.rows.read('config');
    return this.graphs.of(
      env,
      [rows],
      () => new LinkGraph([...ofKind(rows, 'current'), ...ofKind(rows, 'gray')], env),
    );
  }

  /** Those of the apps that may read the namespace. Only another app's private namespace costs a read of the store. */
  async among(id: NamespaceId, apps: readonly string[]): Promise<ReadonlySet<string>> {
    const readers = new Set(apps);
    const others = [...readers].filter((app) => app !== id.app);
    if (others.length === 0 || (await this.publics.read()).has(formatRef(id))) return readers;
    const graph = await this.graph(id.env);
    const access = await Promise.all(others.map((app) => readAccess(this.client.kv, graph, id, app)));
    for (const [at, app] of others.entries()) if (access[at] === undefined) readers.delete(app);
    return readers;
  }

  /**
   * Those of the apps whose report of having received the namespace is false: they may not read it, and the store
   * denies it to their tokens. Instances write their own reports, so such a report must block nothing.
   */
  async denied(id: NamespaceId, apps: readonly string[]): Promise<ReadonlySet<string>> {
    const allowed = await this.among(id, apps);
    return new Set(
      await this.tokens.denied(
        id,
        [...new Set(apps)].filter((app) => !allowed.has(app)),
      ),
    );
  }
}
