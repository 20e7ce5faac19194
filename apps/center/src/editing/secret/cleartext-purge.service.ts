import { CenterError, type PurgeCleartext, type PurgedCleartext } from '@conclave/center-api';
import { compare, op, type Operation } from '@conclave/client';
import {
  currentKey,
  decodeRelease,
  draftKey,
  encodeRelease,
  type FoundSecret,
  type NamespaceId,
  refText,
  type ReleaseRow,
  secretsOf,
  exposedValues,
} from '@conclave/config-model';
import { Injectable } from '@nestjs/common';
import { currentText } from '../../pipeline/keys/document-secrets.js';
import { readInForce } from '../../pipeline/publishing/in-force.js';
import { type Principal } from '../../platform/access/principal.js';
import { audited } from '../../platform/audit-log/audit-entry.js';
import { withoutCleartext } from '../../platform/namespace/changed-values.js';
import { resultsPrefixOf, resultWithoutCleartext } from '../../platform/namespace/rollout-results.js';
import {
  readNamespace,
  type StoredNamespace,
  releasesPrefix,
} from '../../platform/namespace/stored-namespace.js';
import { StoreClient } from '../../platform/runtime/runtime.js';
import { StoreWriter } from '../../platform/store/store-writer.js';
import { entriesUnder } from './entries-under.js';

/** Deletes the releases that have cleartext where the current release has a secret. */
@Injectable()
export class CleartextPurgeService {
  constructor(
    private readonly client: StoreClient,
    private readonly writer: StoreWriter,
  ) {}

  /** Each row is one write, so an interrupted purge continues when it is repeated. */
  async purge(principal: Principal, id: NamespaceId, { dryRun }: PurgeCleartext): Promise<PurgedCleartext> {
    principal.check(dryRun === true ? 'viewer' : 'admin', [id]);
    const stored = await readNamespace(this.client, id);
    const { paths, releases, steps } = await this.plan(stored);
    const outcome = { paths, releases: releases.map(String) };
    if (dryRun === true || steps.length === 0) return outcome;
    await this.checkUnused(stored, releases);
    const { env, app, namespace } = id;
    const event = {
      action: 'cleartext-purged',
      env,
      app,
      namespace,
      detail: outcome.releases.join(', '),
    } as const;
    for (const [at, step] of steps.entries()) {
      const revision = await this.writer.commit(
        [
          compare.modRevision(currentKey(id)).equals(stored.current?.revision ?? 0n),
          compare.modRevision(draftKey(id)).equals(stored.draft?.revision ?? 0n),
        ],
        [step, ...(at === 0 ? [audited(principal.actor, event)] : [])],
      );
      if (revision !== undefined) continue;
      const message = `${refText(id)} changed during the purge, which is incomplete; run it again`;
      throw new CenterError({ code: 'conflict', message });
    }
    return outcome;
  }

  private async plan(stored: StoredNamespace) {
    const secrets = secretsOf(currentText(stored));
    const paths = new Set<string>();
    const releases: bigint[] = [];
    const steps: Operation[] = [];
    for await (const { key, text, lease } of entriesUnder(this.client, releasesPrefix(stored.id))) {
      if (secrets.length === 0) break;
      const row = decodeRelease(text);
      const exposed =
        row.number === stored.current?.row.release ? [] : [...exposedValues(row, secrets).keys()];
      const cleaned = withoutPreviews(row, secrets);
      for (const path of exposed) paths.add(path);
      if (exposed.length > 0) {
        releases.push(row.number);
        steps.push(op.delete(key));
      } else if (cleaned !== undefined && lease === 0n) steps.push(op.put(key, encodeRelease(cleaned)));
    }
    // An aborted rollout keeps its changes.
    for await (const { key, text } of entriesUnder(this.client, resultsPrefixOf(stored.id.env))) {
      if (secrets.length === 0) break;
      const cleaned = resultWithoutCleartext(text, stored.id, secrets);
      if (cleaned !== undefined) steps.push(op.put(key, cleaned));
    }
    return { paths: [...paths], releases, steps };
  }

  private async checkUnused({ id, draft }: StoredNamespace, releases: readonly bigint[]): Promise<void> {
    const [inForce] = await readInForce(this.client, [id]);
    const isGray = inForce!.needed.some((number) => releases.includes(number));
    if (!isGray && (draft === undefined || !releases.includes(draft.row.basedOn))) return;
    const [user, remedy] = isGray ? ['a gray release', 'end it'] : ['the draft', 'release or discard it'];
    const message = `${user} of ${refText(id)} is based on a release with cleartext; nothing was purged; ${remedy} first`;
    throw new CenterError({ code: 'conflict', message });
  }
}

/** A release that deleted the cleartext still has it in its summary of changes. Undefined when it has none. */
function withoutPreviews(row: ReleaseRow, secrets: readonly FoundSecret[]): ReleaseRow | undefined {
  const first = withoutCleartext(row.diff?.first ?? [], secrets);
  return row.diff && first && { ...row, diff: { ...row.diff, first } };
}
