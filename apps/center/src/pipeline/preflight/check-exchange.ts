import { createHash } from 'node:crypto';
import { type LeaseId, op } from '@conclave/client';
import {
  bytesOf,
  candidatesPrefix,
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
import { Injectable } from '@nestjs/common';
import { lastValueFrom, takeUntil, takeWhile, tap } from 'rxjs';
import { append } from '../../platform/namespace/link-graph.js';
import { CenterRandom } from '../../platform/runtime/random.js';
import { CenterClock, StoreClient } from '../../platform/runtime/runtime.js';
import { after } from '../../platform/runtime/timing.js';
import { isStoreError } from '../../platform/store/store-errors.js';
import { StoreWriter } from '../../platform/store/store-writer.js';

/** Removes the keys of a check whose center has crashed. */
const leaseTtl = '15s';
/** The limits of one transaction. A usual check needs only one. */
const batchRowsMax = 100;
const batchBytesMax = 512 * 1024;

export interface CheckTarget {
  /** The name in the key of its report. It differs from the id while another client has that id too. */
  readonly name: string;
  readonly instanceId: string;
}

/** A check of one app. */
export interface CheckRequest {
  readonly env: string;
  readonly app: string;
  /** The encoded candidate rows. Without any, the check is a probe. */
  readonly candidates: readonly string[];
  readonly revisions?: CheckRow['revisions'];
  readonly connect?: CheckRow['connect'];
  readonly requests?: CheckRow['requests'];
  readonly first: Round;
  /** Decides whether another round follows the first. */
  readonly second?: (verdicts: Verdicts) => Round | undefined;
}

export interface Round {
  /** The instances to ask. Those of the earlier round can still respond. */
  readonly targets: readonly CheckTarget[];
  readonly waitMs: number;
  /** Default: every target has sent its final verdict. */
  readonly isDone?: (verdicts: Verdicts) => boolean;
}

interface OpenCheck {
  readonly id: CheckId;
  readonly lease: LeaseId;
  readonly row: Omit<CheckRow, 'targets'>;
  /** The names of the instances that were asked, by the keys of their verdicts. */
  readonly asked: Map<string, string>;
  readonly verdicts: Map<string, VerdictRow>;
}

/** By instance. An instance that did not respond in time is absent. */
export type Verdicts = ReadonlyMap<string, VerdictRow>;

/** Sends checks to instances through the store, and collects their verdicts. */
@Injectable()
export class CheckExchange {
  constructor(
    private readonly client: StoreClient,
    private readonly writer: StoreWriter,
    private readonly clock: CenterClock,
    private readonly random: CenterRandom,
  ) {}

  /** Undefined when the store failed. It leaves no keys behind. */
  async ask(request: CheckRequest): Promise<Verdicts | undefined> {
    const grants = [this.client.leases.grantOnce(leaseTtl), this.client.leases.grantOnce(leaseTtl)] as const;
    try {
      const [lease, verdictLease] = await Promise.all(grants);
      const id = { env: request.env, app: request.app, check: this.random.bytes(8).toString('hex') };
      const { candidates, revisions, connect, requests, first, second } = request;
      const hash = createHash('sha256').update(candidates.join('')).digest('hex');
      const row = { candidates: candidates.length, hash, verdictLease, revisions, connect, requests };
      const check: OpenCheck = { id, lease, row, asked: new Map(), verdicts: new Map() };
      const documents = candidates.map((value, at) => ({ key: `${candidatesPrefix(id)}${at}`, value }));
      await this.run(check, first, documents);
      const next = second?.(check.verdicts);
      if (next !== undefined) await this.run(check, next);
      return check.verdicts;
    } catch (error) {
      if (isStoreError(error)) return undefined;
      throw error;
    } finally {
      // Awaited, because a commit may require that nothing new exists under the environment's prefix.
      await Promise.allSettled(grants.map(async (grant) => this.client.leases.revoke(await grant)));
    }
  }

  /** Keeps the order of the rows, so an instance that sees its check can read the candidates. */
  private async put(lease: LeaseId, rows: readonly Row[]): Promise<void> {
    for (let at = 0; at < rows.length;) {
      const batch = rows.slice(at, at + batchRowsMax);
      while (batch.length > 1 && bytesOf(batch) > batchBytesMax) batch.length >>= 1;
      await this.writer.write(...batch.map(({ key, value }) => op.put(key, value, { lease })));
      at += batch.length;
    }
  }

  private async run(
    { id, lease, row, asked, verdicts }: OpenCheck,
    round: Round,
    documents: readonly Row[] = [],
  ): Promise<void> {
    const byId = new Map<string, string[]>();
    for (const { name, instanceId } of round.targets) {
      append(byId, instanceId, name);
      asked.set(verdictKey(id, name), name);
    }
    const checks = [...byId].map(([instanceId, targets]) => ({
      key: checkKey(id, instanceId),
      value: encodeCheck({ ...row, targets }),
    }));
    await this.put(lease, [...documents, ...checks]);
    // These checks repeat, and a key that awaited a silent instance would keep failing commits in its environment.
    if (row.requests !== undefined && checks.length > 0)
      await this.writer.write(...checks.map(({ key }) => op.delete(key)));
    const { isDone = (): boolean => round.targets.every((target) => hasResponded(verdicts, target)) } = round;
    const collected$ = this.client.watch.events(verdictsPrefix(id), { prefix: true, initial: true }).pipe(
      tap(({ changes }) => {
        for (const change of changes) {
          const instance = asked.get(change.key);
          const verdict = change.type === 'put' ? readVerdict(change.value) : undefined;
          if (instance !== undefined && verdict?.hash === row.hash) verdicts.set(instance, verdict);
        }
      }),
      takeWhile(() => !isDone(verdicts)),
      takeUntil(after(this.clock, round.waitMs)),
    );
    await lastValueFrom(collected$, { defaultValue: undefined });
  }
}

/** True after the instance's final verdict. */
export function hasResponded(verdicts: Verdicts, { name }: CheckTarget): boolean {
  return verdicts.has(name) && verdicts.get(name)?.isProvisional !== true;
}

/** A malformed verdict counts as silence. */
function readVerdict(value: Uint8Array): VerdictRow | undefined {
  try {
    return decodeVerdict(new TextDecoder().decode(value));
  } catch (error) {
    if (error instanceof ConfigModelError) return undefined;
    throw error;
  }
}
