import {
  CenterError,
  type CreateRelease,
  type ReleaseOutcome,
  type WithheldChanges,
} from '@conclave/center-api';
import { compare, op } from '@conclave/client';
import { currentKey, draftKey, type NamespaceRef, refText } from '@conclave/config-model';
import { Injectable } from '@nestjs/common';
import { Catalogue } from '../../catalogue/catalogue.js';
import { DeclaredService, withWarnings } from '../../fleet/declared/declared.service.js';
import { requestPreflight } from '../../pipeline/publishing/preflight-request.js';
import { ReleasePipeline } from '../../pipeline/publishing/release-pipeline.js';
import { replanOnConflict, type DocumentToRelease } from '../../pipeline/publishing/release-request.js';
import { type Principal } from '../../platform/access/principal.js';
import { type StoredNamespace } from '../../platform/namespace/stored-namespace.js';
import { StoreClient } from '../../platform/runtime/runtime.js';
import { StoreWriter } from '../../platform/store/store-writer.js';
import { outcomeOf } from './outcome.js';
import { planRelease } from './planned-release.js';
import { ReleasePolicies } from './release-policies.js';
import { ReleasedDocuments } from './released-documents.js';

interface Plan {
  readonly changed: readonly { readonly stored: StoredNamespace; readonly document: DocumentToRelease }[];
  readonly leftOut: Pick<ReleaseOutcome, 'skipped' | 'withheld'>;
  readonly redundant: readonly StoredNamespace[];
}

/** Releases drafts. One release may have drafts of several namespaces. */
@Injectable()
export class ReleaseService {
  constructor(
    private readonly client: StoreClient,
    private readonly writer: StoreWriter,
    private readonly pipeline: ReleasePipeline,
    private readonly described: ReleasedDocuments,
    private readonly policies: ReleasePolicies,
    private readonly catalogue: Catalogue,
    private readonly declared: DeclaredService,
  ) {}

  /**
   * @throws CenterError (rejects): `conflict` when something has changed since the author looked, `invalid`
   * for a draft that cannot be released; errors of the pipeline.
   */
  async release(principal: Principal, create: CreateRelease): Promise<ReleaseOutcome> {
    await this.pipeline.authorizeRequest(principal, create.env, create.documents);
    // A request without revisions asks for the newest drafts. One with stale revisions fails in its next plan.
    return this.writer.retry('these namespaces', () =>
      this.attempt(principal, create).catch(replanOnConflict),
    );
  }

  private async attempt(caller: Principal, create: CreateRelease): Promise<ReleaseOutcome> {
    const { env, comment = '', allowMissingKeys, includeOthers, policy, skipRollback, expectErrors } = create;
    const { changed, leftOut, redundant } = await this.plan(caller, create);
    if (create.dryRun !== true) for (const stored of redundant) await this.deleteDraft(stored);
    // Before the commit, so that a failure to read them cannot make a successful release look failed.
    const [{ documents: shown, instances, effective }, ...warnings] = await Promise.all([
      this.described.describe(env, changed),
      ...changed.map(({ stored, document }) => this.declared.warnings(caller, stored, document)),
    ]);
    const documents = changed.map(({ document }) => document);
    const { request: preflight, response: checked } = requestPreflight(create);
    const terms = { preflight, allowMissingKeys, includeOthers, policy, skipRollback, expectErrors };
    const proposal = { kind: 'release', caller, env, documents, ...terms } as const;
    const { also, response } = await this.policies.plan(proposal, changed);
    if (create.dryRun === true || documents.length === 0) {
      if (documents.length > 0) await this.pipeline.validate(proposal);
      return {
        env,
        documents: withWarnings(shown, warnings, checked.preflight),
        ...(await effective(caller)),
        ...leftOut,
        ...checked,
        ...response(),
        ...(documents.length === 0 && (await this.policies.clearFailures(caller, create))),
      };
    }
    const released = await this.pipeline.release(proposal, { comment, instances, also });
    return {
      ...outcomeOf(env, withWarnings(shown, warnings, checked.preflight), released),
      ...(await effective(caller, released)),
      ...leftOut,
      ...checked,
      ...response(),
    };
  }

  private async plan(caller: Principal, create: CreateRelease): Promise<Plan> {
    const { env, includeAborted = false } = create;
    const planned = await Promise.all(
      create.documents.map((document) => planRelease(this.client, env, document, includeAborted === true)),
    );
    const changed = planned.flatMap(({ stored, document }) =>
      document === undefined ? [] : [{ stored, document }],
    );
    const withheld = planned.flatMap(({ stored: { id }, withheld: changes }) =>
      changes === undefined ? [] : [{ app: id.app, namespace: id.namespace, ...changes }],
    );
    const unchanged = planned.filter((each) => (each.document ?? each.withheld) === undefined);
    for (const { stored } of unchanged) await this.checkExists(caller, stored);
    if (changed.length === 0 && withheld.length > 0 && create.dryRun !== true) throw abortedError(withheld);
    const skipped = unchanged.map(({ stored: { id } }) => ({ app: id.app, namespace: id.namespace }));
    if (skipped.length > 0 && create.skipUnchanged !== true)
      throw unchangedError(skipped, changed.length > 0);
    const leftOut = { ...(skipped.length > 0 && { skipped }), ...(withheld.length > 0 && { withheld }) };
    const redundant = planned.flatMap(({ stored, isRedundant }) => (isRedundant === true ? [stored] : []));
    return { changed, leftOut, redundant };
  }

  /** A draft whose changes are already released counts as released. If it stayed, it would undo a later rollback. */
  private async deleteDraft({ id, current, draft }: StoredNamespace): Promise<void> {
    await this.writer.commit(
      [
        compare.modRevision(draftKey(id)).equals(draft?.revision ?? 0n),
        compare.modRevision(currentKey(id)).equals(current?.revision ?? 0n),
      ],
      [op.delete(draftKey(id))],
    );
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
}

function abortedError(withheld: readonly WithheldChanges[]): CenterError {
  const names = withheld.map((each) => `${refText(each)} (rollout ${each.rollout})`).join(', ');
  const message =
    `no change can be released without those that an aborted rollout has returned to ${names}; nothing was released; ` +
    'set the values again, start another rollout, or include them';
  return new CenterError({ code: 'invalid', reason: 'aborted-changes', message });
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
