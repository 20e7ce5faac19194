import { type EffectiveChange, type ReleasedDocument } from '@conclave/center-api';
import { Injectable } from '@nestjs/common';
import { Instances } from '../../fleet/instance/instances.js';
import { Changes } from '../../pipeline/changes/changes.js';
import { type DocumentToRelease } from '../../pipeline/publishing/release-request.js';
import { Principal } from '../../platform/access/principal.js';
import { currentVersion, type StoredNamespace } from '../../platform/namespace/stored-namespace.js';

/** Describes the documents of a release or rollback. It runs before the commit, which replaces what they are compared with. */
@Injectable()
export class ReleasedDocuments {
  constructor(
    private readonly changes: Changes,
    private readonly instances: Instances,
  ) {}

  async describe(
    caller: Principal,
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
      effective: await this.changes.ofProposal(caller, env, proposed),
      instances: (
        await this.instances.readers(
          env,
          proposed.map(({ id }) => id),
        )
      ).length,
    };
  }
}

interface Description {
  readonly documents: readonly ReleasedDocument[];
  readonly effective: readonly EffectiveChange[];
  /** The number of instances that use any of the documents. */
  readonly instances: number;
}
