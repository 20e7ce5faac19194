import {
  CenterError,
  type CreateRelease,
  type ReleasedDocument,
  type ReleaseOutcome,
} from '@conclave/center-api';
import { type NamespaceRef, refText } from '@conclave/config-model';
import { Injectable } from '@nestjs/common';
import { Catalogue } from '../../catalogue/catalogue.js';
import { DeclaredSecrets } from '../../fleet/declared/declared-secrets.js';
import { DeclaredService, withWarnings } from '../../fleet/declared/declared.service.js';
import { Instances } from '../../fleet/instance/instances.js';
import { requestPreflight } from '../../pipeline/publishing/preflight-request.js';
import { ReleasePipeline } from '../../pipeline/publishing/release-pipeline.js';
import { replanOnConflict, type DocumentToRelease } from '../../pipeline/publishing/release-request.js';
import { type Principal } from '../../platform/access/principal.js';
import { changedValues } from '../../platform/namespace/changed-values.js';
import { settingChanges } from '../../platform/namespace/inheritance.js';
import { type StoredNamespace } from '../../platform/namespace/stored-namespace.js';
import { StoreClient } from '../../platform/runtime/runtime.js';
import { StoreWriter } from '../../platform/store/store-writer.js';
import { outcomeOf } from './outcome.js';
import { planRelease } from './planned-release.js';

/** Releases drafts. One release may have drafts of several namespaces. */
@Injectable()
export class ReleaseService {
  constructor(
    private readonly client: StoreClient,
    private readonly writer: StoreWriter,
    private readonly pipeline: ReleasePipeline,
    private readonly instances: Instances,
    private readonly catalogue: Catalogue,
    private readonly declaredSecrets: DeclaredSecrets,
    private readonly declared: DeclaredService,
  ) {}

  /**
   * @throws CenterError (rejects): `conflict` when something has changed since the author looked, `invalid`
   * for a draft that cannot be released; errors of the pipeline.
   */
  async release(principal: Principal, create: CreateRelease): Promise<ReleaseOutcome> {
    this.pipeline.authorize(principal, create.env, create.documents);
    // A request without revisions asks for the newest drafts. One with stale revisions fails in its next plan.
    return this.writer.retry('these namespaces', () =>
      this.attempt(principal, create).catch(replanOnConflict),
    );
  }

  private async attempt(caller: Principal, create: CreateRelease): Promise<ReleaseOutcome> {
    const { env, comment = '', allowMissingKeys } = create;
    const planned = await Promise.all(
      create.documents.map((document) => planRelease(this.client, env, document)),
    );
    const changed = planned.flatMap(({ stored, document }) =>
      document === undefined ? [] : [{ stored, document }],
    );
    const unchanged = planned.filter(({ document }) => document === undefined).map(({ stored }) => stored);
    for (const stored of unchanged) await this.checkExists(caller, stored);
    const names = unchanged.map(({ id: { app, namespace } }) => ({ app, namespace }));
    if (names.length > 0 && create.skipUnchanged !== true) throw unchangedError(names, changed.length > 0);
    const skipped = names.length === 0 ? {} : { skipped: names };
    const shown = await Promise.all(changed.map(({ stored, document }) => this.shown(stored, document)));
    // Before the commit, so that a failure to read them cannot make a successful release look failed.
    const warnings = await Promise.all(
      changed.map(({ stored, document }) => this.declared.warnings(caller, stored, document)),
    );
    const documents = changed.map(({ document }) => document);
    const { request: preflight, response: checked } = requestPreflight(create);
    const proposal = { kind: 'release', caller, env, documents, preflight, allowMissingKeys } as const;
    if (create.dryRun === true || documents.length === 0) {
      if (documents.length > 0) await this.pipeline.validate(proposal);
      return { env, documents: withWarnings(shown, warnings, checked.preflight), ...skipped, ...checked };
    }
    const takers = await this.instances.readers(
      env,
      documents.map(({ id }) => id),
    );
    const released = await this.pipeline.release(proposal, { comment, instances: takers.length });
    return {
      ...outcomeOf(env, withWarnings(shown, warnings, checked.preflight), released),
      ...skipped,
      ...checked,
    };
  }

  /** A mistyped name has no draft either, and must not pass as unchanged. */
  private async checkExists(caller: Principal, { id, declared, current }: StoredNamespace): Promise<void> {
    if (current !== undefined) return;
    const hasEnv = (await this.catalogue.envs(caller)).some(({ name }) => name === id.env);
    if (hasEnv && declared !== undefined) return;
    const name = hasEnv ? `namespace '${refText(id)}'` : `environment '${id.env}'`;
    const message = `${name} does not exist; nothing was released; check the name`;
    throw new CenterError({ code: 'invalid', reason: 'unknown-name', message });
  }

  private async shown(
    { id, current }: StoredNamespace,
    document: DocumentToRelease,
  ): Promise<ReleasedDocument> {
    const inForce = current && { format: current.row.format, content: current.content };
    return this.declaredSecrets.masked(id, {
      app: id.app,
      namespace: id.namespace,
      release: ((current?.row.release ?? 0n) + 1n).toString(),
      changes: changedValues(inForce, document, document.changes),
      ...settingChanges(current?.row, document),
      instances: (await this.instances.readers(id.env, [id])).length,
    });
  }
}

function unchangedError(unchanged: readonly NamespaceRef[], hasChanged: boolean): CenterError {
  const summary = `no changes in ${unchanged.map(refText).join(', ')}`;
  const remedy = 'nothing was released; name only the changed namespaces, or set skipUnchanged';
  return new CenterError({
    code: 'invalid',
    reason: hasChanged ? 'partly-unchanged' : 'nothing-to-release',
    message: hasChanged ? `${summary}; ${remedy}` : `${summary}: there is nothing to release`,
  });
}
