import { compare, type Comparison, type Entry, op, type OperationResult } from '@conclave/client';
import { type Actor, currentKey, decodeTrial, trialKey, type TrialRow } from '@conclave/config-model';
import { Injectable } from '@nestjs/common';
import { CenterClock, StoreClient } from '../../platform/runtime/runtime.js';
import { StoreWriter, type Write } from '../../platform/store/store-writer.js';
import { auditOfTrial, triedKey, triedNamespaces } from './trial-rows.js';

/** The reason for the end of a trial, as written in the audit. */
export type EndReason = 'taken-back' | 'replaced' | 'released' | 'time-over' | 'lost';

/** The writes that end a trial and record it in the audit, unless another center has ended it before. */
export interface Ending {
  readonly conditions: readonly Comparison[];
  readonly operations: readonly Write[];
  /** The keys of gray releases to delete. */
  readonly keys: readonly string[];
  readonly row: TrialRow;
}

/** Ends trials. Several centers may try to end the same one. Only the first writes the audit entry. */
@Injectable()
export class TrialEndings {
  constructor(
    private readonly client: StoreClient,
    private readonly writer: StoreWriter,
    private readonly clock: CenterClock,
  ) {}

  /**
   * @param reason the reason for the audit; undefined: it is derived from the store.
   * @returns whether the trial existed (resolves).
   */
  async end(env: string, trial: string, by: Actor, reason?: EndReason): Promise<boolean> {
    const ending = await this.plan(env, trial, by, reason);
    if (ending === undefined) return false;
    const { conditions, operations, keys } = ending;
    return (
      (await this.writer.commit(conditions, [...operations, ...keys.map((key) => op.delete(key))])) !==
      undefined
    );
  }

  /** Returns undefined when the trial no longer exists. */
  async plan(env: string, trial: string, by: Actor, reason?: EndReason): Promise<Ending | undefined> {
    const key = trialKey(env, trial);
    const entry = await this.client.kv.get(key);
    if (entry === null) return undefined;
    const row = decodeTrial(entry.text);
    const ids = triedNamespaces(env, row);
    const { results } = await this.client.kv
      .txn()
      .do(...ids.map((id) => op.get(triedKey(id, row.instance))), ...ids.map((id) => op.get(currentKey(id))))
      .commit();
    const [tried, current] = [results.slice(0, ids.length), results.slice(ids.length)].map(entriesOf);
    // The gray releases of a trial were written in the same transaction as its row, so they have the same
    // revision.
    const keys = tried!.filter((each) => each.modRevision === entry.modRevision).map((each) => each.key);
    const isReleased = current!.some((each) => each.modRevision > entry.modRevision);
    const why = reason ?? (isReleased ? 'released' : 'lost');
    const done = { at: this.clock.wall(), by, action: 'trial-ended' as const, reason: why };
    return {
      row,
      keys,
      conditions: [compare.modRevision(key).equals(entry.modRevision)],
      operations: [op.delete(key), auditOfTrial(env, row, done)],
    };
  }
}

function entriesOf(results: readonly OperationResult[]): readonly Entry[] {
  return results.flatMap((result) => (result.kind === 'range' ? result.entries : []));
}
