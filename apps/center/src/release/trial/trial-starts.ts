import { CenterError } from '@conclave/center-api';
import { compare, op, type Revision } from '@conclave/client';
import {
  type Actor,
  currentKey,
  decodeGray,
  encodeTrial,
  type InstanceId,
  parseRef,
  refText,
  trialKey,
  type TrialRow,
} from '@conclave/config-model';
import { Injectable } from '@nestjs/common';
import { readInForce } from '../../pipeline/publishing/in-force.js';
import { type Admission, type DocumentToRelease } from '../../pipeline/publishing/release-request.js';
import { CenterRandom } from '../../platform/runtime/random.js';
import { CenterClock, StoreClient } from '../../platform/runtime/runtime.js';
import { StoreWriter } from '../../platform/store/store-writer.js';
import { type Ending, TrialEndings } from './trial-endings.js';
import { auditOfTrial, draftRevisions, triedKey, writeTried } from './trial-rows.js';

export interface StartedTrial {
  readonly trial: string;
  readonly row: TrialRow;
  readonly revision: Revision;
}

/** The existing gray releases at the keys of a new trial. */
interface Former {
  /** The revisions by key; 0n when the key does not exist. */
  readonly seen: ReadonlyMap<string, Revision>;
  /** The operations that end earlier trials of the same user. */
  readonly endings: readonly Ending[];
}

/**
 * Starts trials. One transaction writes the drafts for the instance, the row of the trial and the audit
 * entry.
 */
@Injectable()
export class TrialStarts {
  constructor(
    private readonly client: StoreClient,
    private readonly writer: StoreWriter,
    private readonly endings: TrialEndings,
    private readonly clock: CenterClock,
    private readonly random: CenterRandom,
  ) {}

  /**
   * @param lease the lease of the written rows.
   * @param admission the result of the release pipeline.
   * @returns undefined (resolves) when something has changed in the meantime.
   * @throws CenterError `conflict` (rejects) when another user already tries one of the namespaces on this
   * instance.
   */
  async start(
    { env, app, instance }: InstanceId,
    documents: readonly DocumentToRelease[],
    by: Actor,
    forMs: number,
    lease: bigint,
    admission: Admission,
  ): Promise<StartedTrial | undefined> {
    const ids = documents.map(({ id }) => id);
    const keys = ids.map((id) => triedKey(id, instance));
    const { seen, endings } = await this.former(env, keys, by);
    const startedAt = this.clock.wall();
    const row: TrialRow = {
      app,
      instance,
      drafts: draftRevisions(documents),
      startedAt,
      until: startedAt + forMs,
      by,
    };
    const trial = this.random.bytes(8).toString('hex');
    const inForce = await readInForce(this.client, ids);
    const puts = await writeTried(this.writer, { trial, row, documents, inForce }, lease);
    if (puts === undefined) return undefined;
    const gone = endings.flatMap((ending) => ending.keys).filter((key) => !keys.includes(key));
    const revision = await this.writer.commit(
      [
        ...admission.conditions,
        ...documents.map(({ id, seenCurrent }) => compare.modRevision(currentKey(id)).equals(seenCurrent)),
        ...keys.map((key) => compare.modRevision(key).equals(seen.get(key) ?? 0n)),
        ...endings.flatMap(({ conditions }) => conditions),
      ],
      [
        ...puts,
        ...admission.operations,
        op.put(trialKey(env, trial), encodeTrial(row)),
        ...endings.flatMap(({ operations }) => operations),
        auditOfTrial(env, row, { at: startedAt, by, action: 'trial-started' }),
        ...gone.map((key) => op.delete(key)),
      ],
    );
    return revision !== undefined ? { trial, row, revision } : undefined;
  }

  private async former(env: string, keys: readonly string[], by: Actor): Promise<Former> {
    const entries = (await Promise.all(keys.map((key) => this.client.kv.get(key)))).filter(
      (entry) => entry !== null,
    );
    const trials = new Set(entries.flatMap(({ text, key }) => decodeGray(text, key).trial ?? []));
    const planned = await Promise.all(
      [...trials].map((trial) => this.endings.plan(env, trial, by, 'replaced')),
    );
    const endings = planned.filter((ending) => ending !== undefined);
    const others = endings.find(({ row }) => row.by.name !== by.name || row.by.kind !== by.kind);
    if (others !== undefined) throw triedByOthers(others.row);
    return { seen: new Map(entries.map(({ key, modRevision }) => [key, modRevision])), endings };
  }
}

function triedByOthers({ by, instance, drafts }: TrialRow): CenterError {
  const names = [...drafts.keys()].map(parseRef).map(refText).join(', ');
  const message = `${by.name} has a trial of ${names} on ${instance}; nothing was changed; choose another instance, or cancel that trial first`;
  return new CenterError({ code: 'conflict', message });
}
