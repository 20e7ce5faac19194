import { type Comparison, type LeaseId, op } from '@conclave/client';
import {
  bytesOf,
  type CheckId,
  checkKey,
  type CheckRow,
  ConfigModelError,
  decodeVerdict,
  encodeCheck,
  type Row,
  verdictKey,
  type VerdictRow,
  verdictsPrefix,
} from '@conclave/config-model';
import { filter, map, type Observable } from 'rxjs';
import { append } from '../../platform/namespace/link-graph.js';
import { type StoreClient } from '../../platform/runtime/runtime.js';
import { type StoreWriter } from '../../platform/store/store-writer.js';

/** The limits of one transaction. A usual check needs only one. */
const batchRowsMax = 100;
const batchBytesMax = 512 * 1024;

export interface CheckTarget {
  /** The name in the key of its report. It differs from the id while another client has that id too. */
  readonly name: string;
  readonly instanceId: string;
}

/** By instance. An instance that did not respond in time is absent. */
export type Verdicts = ReadonlyMap<string, VerdictRow>;

export interface CheckContent {
  readonly id: CheckId;
  readonly lease: LeaseId;
  readonly row: Omit<CheckRow, 'targets'>;
  readonly candidates: readonly Row[];
}

/** The keys of one check in the store. */
export class OpenCheck {
  readonly verdicts = new Map<string, VerdictRow>();
  /** The names of the instances that were sent the check, by the keys of their verdicts. */
  private readonly asked = new Map<string, string>();
  /** The first write, which includes the candidates. */
  private firstWrite: Promise<void> | undefined;

  constructor(
    private readonly client: StoreClient,
    private readonly writer: StoreWriter,
    private readonly content: CheckContent,
  ) {}

  async send(targets: readonly CheckTarget[], note?: CheckRow['note']): Promise<void> {
    const { id, row, candidates } = this.content;
    const byId = new Map<string, string[]>();
    for (const { name, instanceId } of targets) {
      append(byId, instanceId, name);
      this.asked.set(verdictKey(id, name), name);
    }
    const checks = [...byId].map(([instanceId, names]) => ({
      key: checkKey(id, instanceId),
      value: encodeCheck({ ...row, targets: names, note }),
    }));
    if (this.firstWrite === undefined) return (this.firstWrite = this.put([...candidates, ...checks]));
    await this.firstWrite;
    await this.put(checks);
  }

  /** @returns false (resolves) when a condition failed. */
  withdraw(targets: readonly CheckTarget[], conditions: readonly Comparison[] = []): Promise<boolean> {
    const keys = new Set(targets.map(({ instanceId }) => checkKey(this.content.id, instanceId)));
    const deletions = [...keys].map((key) => op.delete(key));
    return this.writer.commitMessages(conditions, deletions);
  }

  /** Collects the verdicts while it is subscribed, and emits after each change. @param target default: all. */
  verdicts$(target?: CheckTarget): Observable<Verdicts> {
    const { id, row } = this.content;
    const key = target === undefined ? verdictsPrefix(id) : verdictKey(id, target.name);
    return this.client.watch.events(key, { prefix: target === undefined, initial: true }).pipe(
      map(({ changes }) => {
        for (const change of changes) {
          const instance = this.asked.get(change.key);
          const verdict = change.type === 'put' ? readRow(decodeVerdict, change.value) : undefined;
          if (instance !== undefined && verdict?.hash === row.hash) this.verdicts.set(instance, verdict);
        }
        return this.verdicts;
      }),
    );
  }

  /** Emits when the instance has sent its final verdict. */
  response$(target: CheckTarget): Observable<unknown> {
    return this.verdicts$(target).pipe(filter((verdicts) => hasResponded(verdicts, target)));
  }

  /** Keeps the order of the rows, so an instance that sees its check can read the candidates. */
  private async put(rows: readonly Row[]): Promise<void> {
    const { lease } = this.content;
    for (let at = 0; at < rows.length;) {
      const batch = rows.slice(at, at + batchRowsMax);
      while (batch.length > 1 && bytesOf(batch) > batchBytesMax) batch.length >>= 1;
      await this.writer.write(...batch.map(({ key, value }) => op.put(key, value, { lease })));
      at += batch.length;
    }
  }
}

/** True after the instance's final verdict. */
export function hasResponded(verdicts: Verdicts, { name }: CheckTarget): boolean {
  return verdicts.has(name) && verdicts.get(name)?.isProvisional !== true;
}

/** Decodes a row that an instance has written. A malformed one counts as absent. */
export function readRow<T>(decode: (text: string) => T, value: Uint8Array): T | undefined {
  try {
    return decode(new TextDecoder().decode(value));
  } catch (error) {
    if (error instanceof ConfigModelError) return undefined;
    throw error;
  }
}
