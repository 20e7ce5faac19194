import { type ReleasedDocument, type ReleaseOutcome } from '@conclave/center-api';
import { Injectable } from '@nestjs/common';
import { Instances } from '../../fleet/instance/instances.js';
import { Changes, type KnownRelease } from '../../pipeline/changes/changes.js';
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
    const replaced = planned.flatMap(({ stored }) => {
      const version = currentVersion(stored);
      return version === undefined ? [] : { ...version, id: stored.id };
    });
    const known = { before: replaced, after: proposed, masking: this.changes.newMasking() };
    const documents = planned.map(async ({ stored, document }): Promise<ReleasedDocument> => {
      const { id, current } = stored;
      return {
        app: id.app,
        namespace: id.namespace,
        release: ((current?.row.release ?? 0n) + 1n).toString(),
        ...(await this.changes.ofDocument(currentVersion(stored), document, known.masking)),
        instances: (await this.instances.readers(env, [id])).length,
      };
    });
    const shown = await Promise.all(documents);
    const ids = proposed.map(({ id }) => id);
    return {
      documents: shown,
      instances: shown.length === 1 ? shown[0]!.instances : (await this.instances.readers(env, ids)).length,
      effective: (caller, released) => this.effective(caller, env, known, released),
    };
  }

  /**
   * After the commit, other namespaces come from the history, because a base may have been released meanwhile. A failure to read
   * that must not make the release look failed.
   */
  private async effective(
    caller: Principal,
    env: string,
    known: KnownRelease,
    released?: Released,
  ): Promise<Pick<ReleaseOutcome, 'effective' | 'reach'>> {
    if (released === undefined) return this.changes.preview(caller, env, known.after);
    try {
      await this.rows.view('config', released.revision);
      return {
        effective: await this.changes.ofRelease(
          caller,
          known.after.map(({ id }) => id),
          released.revision,
          known,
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
  /** The changes after inheritance. Without `released`, they are a preview. */
  readonly effective: (
    caller: Principal,
    released?: Released,
  ) => Promise<Pick<ReleaseOutcome, 'effective' | 'reach'>>;
}
