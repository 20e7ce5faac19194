import { type ReleasedDocument, type ReleaseOutcome } from '@conclave/center-api';
import { Injectable } from '@nestjs/common';
import { Instances } from '../../fleet/instance/instances.js';
import { Changes } from '../../pipeline/changes/changes.js';
import { type Proposal } from '../../pipeline/publishing/candidate.js';
import { type DocumentToRelease, type Released } from '../../pipeline/publishing/release-request.js';
import { Principal } from '../../platform/access/principal.js';
import { currentVersion, type StoredNamespace } from '../../platform/namespace/stored-namespace.js';
import { LiveRows } from '../../platform/store/live-rows.js';
import { isStoreError } from '../../platform/store/store-errors.js';

/** Describes the documents of a release or rollback. */
@Injectable()
export class ReleasedDocuments {
  constructor(
    private readonly changes: Changes,
    private readonly instances: Instances,
    private readonly rows: LiveRows,
  ) {}

  /** Call it before the commit, which replaces what the documents are compared with. */
  async describe(
    env: string,
    planned: readonly { readonly stored: StoredNamespace; readonly document: DocumentToRelease }[],
  ): Promise<Description> {
    const proposed = planned.map(({ document }) => document);
    const documents = planned.map(async ({ stored, document }): Promise<ReleasedDocument> => {
      const { id, current } = stored;
      return {
        app: id.app,
        namespace: id.namespace,
        release: ((current?.row.release ?? 0n) + 1n).toString(),
        ...(await this.changes.ofDocument(currentVersion(stored), document)),
        instances: (await this.instances.readers(env, [id])).length,
      };
    });
    return {
      documents: await Promise.all(documents),
      instances: (
        await this.instances.readers(
          env,
          proposed.map(({ id }) => id),
        )
      ).length,
    };
  }

  /**
   * After the commit it comes from the history, because a base may have been released meanwhile. A failure to read
   * that must not make the release look failed.
   */
  async effective(
    caller: Principal,
    { env, documents }: Proposal,
    released?: Released,
  ): Promise<Pick<ReleaseOutcome, 'effective'>> {
    if (released === undefined) return { effective: await this.changes.ofProposal(caller, env, documents) };
    try {
      await this.rows.view('config', released.revision);
      return {
        effective: await this.changes.ofRelease(
          caller,
          documents.map(({ id }) => id),
          released.revision,
        ),
      };
    } catch (error) {
      if (!isStoreError(error)) throw error;
      return {};
    }
  }
}

interface Description {
  readonly documents: readonly ReleasedDocument[];
  /** The number of instances that use any of the documents. */
  readonly instances: number;
}
