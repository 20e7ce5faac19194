import { type App, CenterError, type Env, type NamespaceSummary } from '@conclave/center-api';
import {
  type AppId,
  type CurrentRow,
  type CatalogueObject,
  type DocumentFormat,
  formatRef,
  isName,
  isWithin,
  objectKey,
  objectName,
  type NamespaceRef,
  type NamespaceRow,
  type Place,
} from '@conclave/config-model';
import { Injectable } from '@nestjs/common';
import { Principal } from '../platform/access/principal.js';
import { checkNotDeleted } from '../platform/namespace/deleted.js';
import { settingChanges } from '../platform/namespace/inheritance.js';
import { StoreClient } from '../platform/runtime/runtime.js';
import { LastResults } from '../platform/store/last-results.js';
import { type LiveRow, LiveRows, ofKind } from '../platform/store/live-rows.js';
import { type Deletions, Tombstones } from '../platform/store/tombstones.js';

type EnvOrApp = Exclude<CatalogueObject, { readonly kind: 'namespace' }>;

const kindNames = { env: 'environment', app: 'app' } as const;

/**
 * Lists apps, environments and namespaces, except deleted ones. They need not be declared: all names in the store
 * are listed, so that configuration which other programs wrote is visible. An undeclared name exists for a caller
 * only through rows that the caller can view.
 */
@Injectable()
export class Catalogue {
  /** Every page lists the namespaces. Callers scope the result. */
  private readonly summaries = new LastResults<readonly NamespaceSummary[]>();
  /** Every page also lists the environments, and few rows have a name that is not declared. */
  private readonly undeclared = new LastResults<readonly AppId[]>();

  constructor(
    private readonly client: StoreClient,
    private readonly rows: LiveRows,
    private readonly tombstones: Tombstones,
  ) {}

  async envs(viewer = Principal.anybody): Promise<readonly Env[]> {
    const declared = new Map(
      ofKind(await this.catalogue(), 'env').map(({ key, row }) => [key.env, row] as const),
    );
    const orderOf = (name: string): number => declared.get(name)?.order ?? Number.MAX_SAFE_INTEGER;
    return (await this.names('env', declared, viewer))
      .sort((a, b) => orderOf(a) - orderOf(b) || (a < b ? -1 : 1))
      .map((name) => ({
        name,
        isProduction: declared.get(name)?.production ?? false,
        ...(declared.get(name)?.enforcePreflight === true ? { enforcePreflight: true } : {}),
        isDeclared: declared.has(name),
        ...described(declared.get(name)?.description),
      }));
  }

  async apps(viewer = Principal.anybody): Promise<readonly App[]> {
    const declared = new Map(
      ofKind(await this.catalogue(), 'app').map(({ key, row }) => [key.app, row] as const),
    );
    return (await this.names('app', declared, viewer)).sort().map((name) => ({
      name,
      isDeclared: declared.has(name),
      ...described(declared.get(name)?.description),
    }));
  }

  /** @param app default: all apps. */
  async namespaces(env: string, app?: string): Promise<readonly NamespaceSummary[]> {
    const rows = [
      await this.catalogue(),
      await this.rows.read('config'),
      await this.rows.read('drafts'),
    ] as const;
    const deletions = await this.tombstones.read();
    const all = this.summaries.of(env, [...rows, deletions], () => summariesOf(env, rows, deletions));
    return app === undefined ? all : all.filter((each) => each.app === app);
  }

  /**
   * Authorize the caller for the object first. A declared object costs two reads and no scan.
   *
   * @throws CenterError `not-found` (rejects) that lists the names which the caller can view, or says how to restore.
   */
  async require(object: CatalogueObject, viewer: Principal): Promise<void> {
    if (await this.isDeclared(object)) return;
    if (object.kind === 'namespace') return void (await this.undeclaredFormat(object));
    const existing = await this.namesLike(object, viewer);
    const name = objectName(object);
    if (existing.includes(name)) return;
    const mayCreate = viewer.may('admin', {
      env: '*',
      app: object.kind === 'env' ? '*' : name,
      namespace: '*',
    });
    const next = mayCreate ? 'create it first' : 'check the name';
    const remedy = isName(name) ? next : 'names consist of a-z, 0-9, . _ and -';
    throw new CenterError({
      code: 'not-found',
      message: `${missingText(object, existing)}; ${remedy}`,
      field: kindNames[object.kind],
    });
  }

  /**
   * Checks the names in a role or a token, which would give no access if they were misspelled. Authorize the caller first.
   *
   * @throws CenterError `not-found` (rejects) with the reason `unknown-name` or `deleted`.
   */
  async requireKnown(
    { env, app }: Pick<Place, 'env' | 'app'>,
    viewer: Principal,
    remedy: string,
  ): Promise<void> {
    const objects: readonly EnvOrApp[] = [
      ...(env === undefined ? [] : [{ kind: 'env', env } as const]),
      ...(app === undefined ? [] : [{ kind: 'app', app } as const]),
    ];
    for (const object of objects) {
      if (await this.isDeclared(object)) continue;
      const existing = await this.namesLike(object, viewer);
      if (existing.includes(objectName(object))) continue;
      const message = `${missingText(object, existing)}; nothing was changed; check the name, or ${remedy}`;
      throw new CenterError({ code: 'not-found', reason: 'unknown-name', message });
    }
  }

  /** @throws CenterError `not-found` (rejects) when the namespace has neither a release nor a draft. */
  async undeclaredFormat({ app, namespace }: NamespaceRef): Promise<DocumentFormat> {
    const rows = [
      ...ofKind(await this.rows.read('config'), 'current'),
      ...ofKind(await this.rows.read('drafts'), 'draft'),
    ];
    const found = rows.find(({ key }) => isWithin({ kind: 'namespace', app, namespace }, key.id));
    if (found !== undefined) return found.row.format;
    throw new CenterError({ code: 'not-found', message: `there is no namespace '${app}/${namespace}'` });
  }

  /** @throws CenterError `not-found` (rejects) for a deleted object. */
  private async isDeclared(object: CatalogueObject): Promise<boolean> {
    await checkNotDeleted(this.client, [object]);
    return (await this.client.kv.get(objectKey(object))) !== null;
  }

  /** The names of the same kind that the caller can view. */
  private async namesLike({ kind }: EnvOrApp, viewer: Principal): Promise<readonly string[]> {
    const existing = kind === 'env' ? await this.envs(viewer) : await this.apps(viewer);
    return existing.map(({ name }) => name);
  }

  private catalogue(): Promise<readonly LiveRow[]> {
    return this.rows.read('catalogue', this.tombstones.written);
  }

  /** The declared names, and those with a release, a draft or a running instance. */
  private async names(
    kind: 'env' | 'app',
    declared: ReadonlyMap<string, unknown>,
    viewer: Principal,
  ): Promise<string[]> {
    const deletions = await this.tombstones.read();
    const isListed = (place: Place): boolean => viewer.may('viewer', place) && !deletions.hides(place);
    const names = new Set([...declared.keys()].filter((name) => isListed({ [kind]: name })));
    const catalogue = await this.catalogue();
    for (const family of ['config', 'drafts', 'instances'] as const) {
      const rows = await this.rows.read(family);
      const places = this.undeclared.of(`${kind} ${family}`, [catalogue, rows], () =>
        undeclaredPlaces(kind, catalogue, rows),
      );
      for (const id of places) if (!names.has(id[kind]) && isListed(id)) names.add(id[kind]);
    }
    return [...names];
  }
}

type Rows = readonly LiveRow[];

function undeclaredPlaces(kind: 'env' | 'app', catalogue: Rows, rows: Rows): readonly AppId[] {
  const declared = new Set(
    ofKind(catalogue, kind).map(({ key }) => (key.kind === 'env' ? key.env : key.app)),
  );
  const places: AppId[] = [];
  for (const { key } of rows) if ('id' in key && !declared.has(key.id[kind])) places.push(key.id);
  return places;
}

function summariesOf(
  env: string,
  [catalogue, config, drafts]: readonly [Rows, Rows, Rows],
  deletions: Deletions,
): readonly NamespaceSummary[] {
  const found = new Map<string, NamespaceSummary>();
  for (const { key, row } of ofKind(catalogue, 'namespace')) {
    found.set(formatRef(key.ref), declaredSummary(key.ref, row));
  }
  const released = new Map<string, CurrentRow>();
  for (const { key, row } of ofKind(config, 'current')) {
    if (key.id.env !== env) continue;
    released.set(formatRef(key.id), row);
    const known = found.get(formatRef(key.id));
    const summary = known ?? undeclaredSummary(key.id, row.format);
    found.set(formatRef(key.id), { ...summary, format: row.format, release: row.release.toString() });
  }
  for (const { key, row } of ofKind(drafts, 'draft')) {
    if (key.id.env !== env) continue;
    const summary = found.get(formatRef(key.id)) ?? undeclaredSummary(key.id, row.format);
    const { settings = [] } = settingChanges(released.get(formatRef(key.id)), row);
    found.set(formatRef(key.id), {
      ...summary,
      draftChanges: row.changes.size + settings.length,
      draftSavedAt: row.savedAt,
    });
  }
  return [...found]
    .filter(([, { app: owner, namespace }]) => !deletions.hides({ env, app: owner, namespace }))
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([, summary]) => summary);
}

/** An empty description is stored and shown as none. */
export function described(description: string | undefined): { readonly description?: string } {
  return description === undefined || description === '' ? {} : { description };
}

export function declaredSummary(
  ref: NamespaceRef,
  { format, public: isPublic, description }: NamespaceRow,
): NamespaceSummary {
  return {
    app: ref.app,
    namespace: ref.namespace,
    format,
    isPublic,
    isDeclared: true,
    draftChanges: 0,
    ...described(description),
  };
}

function undeclaredSummary(
  { app, namespace }: NamespaceRef,
  format: NamespaceSummary['format'],
): NamespaceSummary {
  return { app, namespace, format, isPublic: false, isDeclared: false, draftChanges: 0 };
}

function missingText(object: EnvOrApp, existing: readonly string[]): string {
  const known = existing.length === 0 ? 'none exists yet' : `existing: ${existing.slice(0, 20).join(', ')}`;
  return `there is no ${kindNames[object.kind]} '${objectName(object)}' (${known})`;
}
