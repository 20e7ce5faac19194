import { blamedDocuments, isFailedVerdict, type NumberedRelease } from '@conclave/center-api';
import { compare, op } from '@conclave/client';
import { currentKey, formatRef, type NamespaceId } from '@conclave/config-model';
import { Injectable } from '@nestjs/common';
import { observedFailureKey } from '../../fleet/instance/fleet-rows.js';
import { areCurrent } from '../../fleet/journal/release-failures.js';
import {
  encodeVerdictRow,
  numbersOf,
  verdictPath,
  verdictRoot,
  type VerdictRow,
} from '../../fleet/verdict/verdict-row.js';
import { VerdictRows } from '../../fleet/verdict/verdict-rows.js';
import { type Principal } from '../../platform/access/principal.js';
import { audited } from '../../platform/audit-log/audit-entry.js';
import { includesRef } from '../../platform/namespace/dependents.js';
import { readNamespace } from '../../platform/namespace/stored-namespace.js';
import { StoreClient } from '../../platform/runtime/runtime.js';
import { StoreWriter } from '../../platform/store/store-writer.js';

/** Records that a user accepts the failure of a current release. It changes no value, so it needs no approval. */
@Injectable()
export class ClearedFailures {
  constructor(
    private readonly client: StoreClient,
    private readonly writer: StoreWriter,
    private readonly verdicts: VerdictRows,
  ) {}

  /**
   * @returns (resolves) the release whose failure it has cleared, if there was one.
   * @throws CenterError `forbidden` (rejects).
   */
  clear(caller: Principal, id: NamespaceId, reason: string): Promise<readonly NumberedRelease[]> {
    const { env, app, namespace } = id;
    return this.writer.retry('the verdict', async () => {
      const { current } = await readNamespace(this.client, id);
      const [stored] = await this.verdicts.of(current?.release ? [{ id, head: current.release }] : []);
      if (current === undefined || stored === undefined) return [];
      const { row, modRevision } = stored;
      const blamed = unclearedDocuments(row);
      if (!includesRef(blamed, id) || !(await areCurrent(this.client, env, blamed))) return [];
      caller.check('releaser', [id]);
      const cleared = [{ app, namespace, release: String(current.row.release) }];
      const key = verdictRoot + verdictPath(env, numbersOf(row));
      const revision = await this.writer.commit(
        [
          compare.modRevision(key).equals(modRevision),
          compare.modRevision(currentKey(id)).equals(current.revision),
        ],
        [
          op.put(key, encodeVerdictRow({ ...row, cleared: reason })),
          ...blamed.map((each) => op.delete(observedFailureKey({ env, ...each }))),
          audited(caller.actor, { action: 'errors-expected', env, drafts: [formatRef(id)], comment: reason }),
        ],
      );
      return revision === undefined ? undefined : cleared;
    });
  }
}

function unclearedDocuments(row: VerdictRow): readonly NumberedRelease[] {
  if (row.cleared !== undefined) return [];
  if (isFailedVerdict(row.state)) return blamedDocuments(row);
  return row.documents.filter((each) => row.laterFailure?.namespaces.includes(formatRef(each)));
}
