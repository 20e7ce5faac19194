import { CenterError, type CloneProgress, type CloneStep, type CloneWarning } from '@conclave/center-api';
import {
  type Actor,
  type AppRow,
  type CatalogueObject,
  centerPrefixes,
  decodeApp,
  decodeNamespace,
  objectKey,
  objectName,
  objectScope,
} from '@conclave/config-model';
import { Injectable } from '@nestjs/common';
import { type Principal } from '../../platform/access/principal.js';
import { Catalogue } from '../../catalogue/catalogue.js';
import { alreadyExists, CatalogueWriter } from '../../catalogue/catalogue-writer.js';
import { checkNotDeleted } from '../../platform/namespace/deleted.js';
import { StoreClient } from '../../platform/runtime/runtime.js';
import { type Copied, RowCopier } from './row-copier.js';
import { configRoot, keysIn, namespaceRows, rangesOf } from './object-keys.js';

/** A request copies this many rows, so that it stays short and the client can show progress. */
const rowsPerStep = 100;
const rowsAtOnce = 10;

/** Clones environments, apps and namespaces. It writes only drafts, so no instance is affected. */
@Injectable()
export class CloneService {
  constructor(
    private readonly client: StoreClient,
    private readonly catalogue: Catalogue,
    private readonly writer: CatalogueWriter,
    private readonly copier: RowCopier,
  ) {}

  /** Any step can be repeated, because existing drafts and releases are never overwritten. */
  async clone(principal: Principal, source: CatalogueObject, step: CloneStep): Promise<CloneProgress> {
    const target = targetOf(source, step);
    principal.check('viewer', [objectScope(source)]);
    principal.check('admin', [{ ...objectScope(target), env: '*', namespace: '*' }]);
    if (step.secrets === true) principal.check('revealer', [objectScope(source)]);
    await this.catalogue.require(source, principal);
    if (target.kind === 'namespace')
      await this.catalogue.require({ kind: 'app', app: target.app }, principal);
    await this.declare(source, target, step, principal.actor);
    const all = await this.sourceKeys(source);
    const left = all.filter((key) => key > (step.after ?? ''));
    const keys = left.slice(0, rowsPerStep);
    // A secret leaves its environment only on request.
    const copiesSecrets = source.kind !== 'env' || step.secrets === true;
    const copied: Copied[] = [];
    for (let at = 0; at < keys.length; at += rowsAtOnce) {
      const copies = keys
        .slice(at, at + rowsAtOnce)
        .map((key) => this.copier.copy(key, { source, target, copiesSecrets }, principal));
      copied.push(...(await Promise.all(copies)));
    }
    await checkNotDeleted(this.client, [target]);
    return {
      drafts: copied.filter(({ outcome }) => outcome === 'draft').length,
      skipped: copied.filter(({ outcome }) => outcome === 'skipped').length,
      warnings: copied.flatMap(({ warnings = [] }): readonly CloneWarning[] => warnings),
      done: all.length - left.length + keys.length,
      total: all.length,
      ...(left.length > keys.length ? { next: keys.at(-1) } : {}),
    };
  }

  /** Creates the target, unless an earlier run of the same clone has. */
  private async declare(
    source: CatalogueObject,
    target: CatalogueObject,
    step: CloneStep,
    by: Actor,
  ): Promise<void> {
    const from = objectName(source);
    const existing = await this.rowOf(target);
    if (existing?.clonedFrom === from) return void (await checkNotDeleted(this.client, [target]));
    if (existing === undefined && (await this.hasRows(target))) {
      await checkNotDeleted(this.client, [target]);
      throw alreadyExists(target);
    }
    const { name, isImported, isProduction, description = (await this.rowOf(source))?.description } = step;
    const create = { name, isImported, description };
    if (source.kind === 'env') await this.writer.createEnv({ ...create, isProduction }, by, from);
    else if (source.kind === 'app') await this.writer.createApp(create, by, from);
    else {
      const declared = await this.client.kv.get(objectKey(source));
      const format =
        declared === null
          ? await this.catalogue.undeclaredFormat(source)
          : decodeNamespace(declared.text).format;
      await this.writer.createNamespace(step.app ?? source.app, { ...create, format }, by, from);
    }
  }

  /** The fields that all catalogue rows have. */
  private async rowOf(object: CatalogueObject): Promise<AppRow | undefined> {
    const entry = await this.client.kv.get(objectKey(object));
    return entry === null ? undefined : decodeApp(entry.text);
  }

  /** True for an undeclared object with configuration, which a clone must not be mixed into. */
  private async hasRows(object: CatalogueObject): Promise<boolean> {
    for (const root of [configRoot, centerPrefixes.drafts]) {
      for (const range of await rangesOf(this.client, root, object)) {
        if ((await keysIn(this.client, range, 1)).length > 0) return true;
      }
    }
    return false;
  }

  /** The current releases, and the namespace rows of an app, in ascending order. */
  private async sourceKeys(source: CatalogueObject): Promise<readonly string[]> {
    const ranges = await rangesOf(this.client, configRoot, source);
    const config = await Promise.all(ranges.map((range) => keysIn(this.client, range)));
    const declared = source.kind === 'app' ? await keysIn(this.client, namespaceRows(source.app)) : [];
    return [...config.flat().filter((key) => key.endsWith('/current')), ...declared].sort();
  }
}

function targetOf(source: CatalogueObject, { name, app, isProduction, secrets }: CloneStep): CatalogueObject {
  if (app !== undefined && source.kind !== 'namespace') throw notApplicable('app', 'a namespace');
  if (isProduction !== undefined && source.kind !== 'env')
    throw notApplicable('isProduction', 'an environment');
  if (secrets !== undefined && source.kind !== 'env') throw notApplicable('secrets', 'an environment');
  if (source.kind === 'env') return { kind: 'env', env: name };
  return source.kind === 'app'
    ? { kind: 'app', app: name }
    : { kind: 'namespace', app: app ?? source.app, namespace: name };
}

function notApplicable(field: string, kind: string): CenterError {
  const message = `${field} applies only to the clone of ${kind}; nothing was changed; remove it`;
  return new CenterError({ code: 'invalid', message, field });
}
