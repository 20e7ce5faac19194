import {
  type App,
  CenterError,
  type ChangeNamespace,
  type CreateApp,
  type CreateEnv,
  type CreateNamespace,
  type Env,
  type NamespaceSummary,
} from '@conclave/center-api';
import { compare, op, type Revision } from '@conclave/client';
import {
  type Actor,
  appKey,
  type AppRow,
  checkedName,
  decodeNamespace,
  encodeCatalogueRow,
  encodeSegment,
  envKey,
  type EnvRow,
  formatRef,
  isName,
  namespaceKey,
  type NamespaceRef,
  type NamespaceRow,
  refText,
} from '@conclave/config-model';
import { Injectable } from '@nestjs/common';
import { type AuditEvent } from '../audit-log/audit-events.js';
import { AuditWriter } from '../audit-log/audit-writer.js';
import { CenterClock, StoreClient } from '../runtime/runtime.js';
import { type LiveRow, LiveRows, ofKind } from '../store/live-rows.js';

/**
 * Lists and creates apps, environments and namespaces. They need not be declared: all names in the store are
 * listed, so that configuration which other programs wrote is visible.
 *
 * Invariant: `written` is the revision of the last row that this center wrote. Lists include that row.
 */
@Injectable()
export class Catalogue {
  private written: Revision = 0n;

  constructor(
    private readonly client: StoreClient,
    private readonly rows: LiveRows,
    private readonly clock: CenterClock,
    private readonly audit: AuditWriter,
  ) {}

  async envs(): Promise<readonly Env[]> {
    const declared = new Map(
      ofKind(await this.catalogue(), 'env').map(({ key, row }) => [key.env, row] as const),
    );
    const names = new Set([...declared.keys(), ...(await this.used()).map(({ env }) => env)]);
    const orderOf = (name: string): number => declared.get(name)?.order ?? Number.MAX_SAFE_INTEGER;
    return [...names]
      .sort((a, b) => orderOf(a) - orderOf(b) || (a < b ? -1 : 1))
      .map((name) => ({
        name,
        isProduction: declared.get(name)?.production ?? false,
        isDeclared: declared.has(name),
      }));
  }

  async apps(): Promise<readonly App[]> {
    const declared = new Map(
      ofKind(await this.catalogue(), 'app').map(({ key, row }) => [key.app, row] as const),
    );
    const names = new Set([...declared.keys(), ...(await this.used()).map(({ app }) => app)]);
    return [...names].sort().map((name) => {
      const description = declared.get(name)?.description;
      return { name, isDeclared: declared.has(name), ...(description === undefined ? {} : { description }) };
    });
  }

  /** @param app default: all apps. */
  async namespaces(env: string, app?: string): Promise<readonly NamespaceSummary[]> {
    const found = new Map<string, NamespaceSummary>();
    const isAsked = (name: string): boolean => app === undefined || name === app;
    for (const { key, row } of ofKind(await this.catalogue(), 'namespace')) {
      if (isAsked(key.ref.app)) found.set(formatRef(key.ref), declaredSummary(key.ref, row));
    }
    for (const { key, row } of ofKind(await this.rows.read('config'), 'current')) {
      if (key.id.env !== env || !isAsked(key.id.app)) continue;
      const known = found.get(formatRef(key.id));
      const summary = known ?? undeclaredSummary(key.id, row.format);
      found.set(formatRef(key.id), { ...summary, format: row.format, release: row.release.toString() });
    }
    for (const { key, row } of ofKind(await this.rows.read('drafts'), 'draft')) {
      if (key.id.env !== env || !isAsked(key.id.app)) continue;
      const summary = found.get(formatRef(key.id)) ?? undeclaredSummary(key.id, row.format);
      found.set(formatRef(key.id), {
        ...summary,
        draftChanges: row.changes.size,
        draftSavedAt: row.savedAt,
      });
    }
    return [...found].sort(([a], [b]) => (a < b ? -1 : 1)).map(([, summary]) => summary);
  }

  async createEnv({ name, isImported, isProduction = false }: CreateEnv, by: Actor): Promise<Env> {
    checkName(name, isImported);
    const orders = ofKind(await this.catalogue(), 'env').map(({ row }) => row.order);
    const row: EnvRow = { ...this.made(by), order: Math.max(-1, ...orders) + 1, production: isProduction };
    await this.create(envKey(name), row, `the environment '${name}'`, {
      by,
      action: 'env-created',
      env: name,
    });
    return { name, isProduction, isDeclared: true };
  }

  async createApp({ name, isImported, description }: CreateApp, by: Actor): Promise<App> {
    checkName(name, isImported);
    const row: AppRow = { ...this.made(by), ...(description === undefined ? {} : { description }) };
    await this.create(appKey(name), row, `the app '${name}'`, { by, action: 'app-created', app: name });
    return { name, isDeclared: true, ...(description === undefined ? {} : { description }) };
  }

  async createNamespace(app: string, create: CreateNamespace, by: Actor): Promise<NamespaceSummary> {
    const { name: namespace, isImported, format = 'yaml', isPublic = false, description } = create;
    checkName(namespace, isImported);
    await this.requireApp(app);
    const described = description === undefined ? {} : { description };
    const row: NamespaceRow = { ...this.made(by), format, public: isPublic, ...described };
    const about = { by, action: 'namespace-created', app, namespace } as const;
    await this.create(namespaceKey({ app, namespace }), row, `the namespace '${app}/${namespace}'`, about);
    return declaredSummary({ app, namespace }, row);
  }

  /**
   * Changes a namespace. If the namespace was never declared, this declares it. @throws CenterError
   * `conflict` (rejects).
   */
  async changeNamespace(
    ref: NamespaceRef,
    { isPublic, description }: ChangeNamespace,
    by: Actor,
  ): Promise<NamespaceSummary> {
    const key = namespaceKey(ref);
    const stored = await this.client.kv.get(key);
    const { description: former, ...before } =
      stored === null ? await this.undeclared(ref, by) : decodeNamespace(stored.text);
    const wanted = description ?? former ?? '';
    const described = wanted === '' ? {} : { description: wanted };
    const row: NamespaceRow = { ...before, public: isPublic ?? before.public, ...described };
    const isWritten = await this.write(key, stored?.modRevision ?? 0n, row, {
      by,
      action: 'namespace-changed',
      ...ref,
    });
    if (isWritten) return declaredSummary(ref, row);
    const message = `another user changed '${refText(ref)}' at the same time; nothing was changed; reload and retry`;
    throw new CenterError({ code: 'conflict', message });
  }

  private async undeclared({ app, namespace }: NamespaceRef, by: Actor): Promise<NamespaceRow> {
    const rows = [
      ...ofKind(await this.rows.read('config'), 'current'),
      ...ofKind(await this.rows.read('drafts'), 'draft'),
    ];
    const found = rows.find(({ key: { id } }) => id.app === app && id.namespace === namespace);
    if (found !== undefined) return { ...this.made(by), format: found.row.format, public: false };
    throw new CenterError({ code: 'not-found', message: `there is no namespace '${app}/${namespace}'` });
  }

  /** @throws CenterError `not-found` (rejects) that lists the existing environments. */
  async requireEnv(name: string): Promise<void> {
    const envs = await this.envs();
    if (!envs.some((env) => env.name === name)) throw missing('environment', name, envs);
  }

  /** @throws CenterError `not-found` (rejects) that lists the existing apps. */
  async requireApp(name: string): Promise<void> {
    const apps = await this.apps();
    if (!apps.some((app) => app.name === name)) throw missing('app', name, apps);
  }

  private catalogue(): Promise<readonly LiveRow[]> {
    return this.rows.read('catalogue', this.written);
  }

  /** The apps and environments with a release, a draft or a running instance. */
  private async used(): Promise<readonly { readonly env: string; readonly app: string }[]> {
    const families = await Promise.all([
      this.rows.read('config'),
      this.rows.read('drafts'),
      this.rows.read('instances'),
    ]);
    return families.flat().flatMap(({ key }) => ('id' in key ? [key.id] : []));
  }

  private made(by: Actor): { readonly createdAt: number; readonly createdBy: Actor } {
    return { createdAt: this.clock.wall(), createdBy: by };
  }

  private async create(
    key: string,
    row: AppRow | EnvRow | NamespaceRow,
    what: string,
    about: AuditEvent & { readonly by: Actor },
  ): Promise<void> {
    if (await this.write(key, 0n, row, about)) return;
    throw new CenterError({ code: 'already-exists', message: `${what} already exists`, field: 'name' });
  }

  /**
   * Writes a row if its revision is still `seen`; 0n means that the row must not exist. @returns false
   * (resolves) when the revision has changed.
   */
  private async write(
    key: string,
    seen: Revision,
    row: AppRow | EnvRow | NamespaceRow,
    about: AuditEvent & { readonly by: Actor },
  ): Promise<boolean> {
    const { by, ...event } = about;
    const { succeeded, revision } = await this.client.kv
      .txn()
      .if(compare.modRevision(key).equals(seen))
      .do(op.put(key, encodeCatalogueRow(row)), this.audit.operation(by, event))
      .commit();
    if (succeeded) this.written = revision;
    return succeeded;
  }
}

/** @throws ConfigModelError `invalid-name`. */
function checkName(name: string, isImported = false): void {
  if (isImported) encodeSegment(name);
  else checkedName(name, 'name');
}

function declaredSummary(
  ref: { readonly app: string; readonly namespace: string },
  { format, public: isPublic, description }: NamespaceRow,
): NamespaceSummary {
  const described = description === undefined ? {} : { description };
  return { ...ref, format, isPublic, isDeclared: true, draftChanges: 0, ...described };
}

function undeclaredSummary(
  { app, namespace }: { readonly app: string; readonly namespace: string },
  format: NamespaceSummary['format'],
): NamespaceSummary {
  return { app, namespace, format, isPublic: false, isDeclared: false, draftChanges: 0 };
}

function missing(what: string, name: string, there: readonly { readonly name: string }[]): CenterError {
  const names = there.map((each) => each.name);
  const known = names.length === 0 ? 'none exists yet' : `existing: ${names.slice(0, 20).join(', ')}`;
  const remedy = isName(name) ? 'create it first' : 'names consist of a-z, 0-9, . _ and -';
  return new CenterError({
    code: 'not-found',
    message: `there is no ${what} '${name}' (${known}); ${remedy}`,
    field: what,
  });
}
