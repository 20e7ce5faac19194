import { AsyncLocalStorage } from 'node:async_hooks';
import { CenterError, type RequestOutcome } from '@conclave/center-api';
import { type Comparison, type ConclaveClient, op, type Operation, type Revision } from '@conclave/client';
import { type Actor } from '@conclave/config-model';
import { audited, auditRow, auditSuffixes, type AuditWrite } from '../audit-log/audit-entry.js';
import { type AuditEvent } from '../audit-log/audit-events.js';
import { type CenterRandom, systemRandom } from '../runtime/random.js';
import {
  appliedAction,
  cancellationKey,
  openRequest,
  receiptKey,
  RequestReceipts,
} from './request-receipts.js';
import { ContentionError, isRejection } from './store-errors.js';
import { applyOnce, bytesOfPuts } from './transaction.js';

export type Write = Operation | AuditWrite;

/** No attempt of a compare-and-retry begins later than this after the first. */
export const retryDeadlineMs = 20_000;
/** Ends the retries even if the clock is set back. */
const attemptsMax = 1_000;

/** The events that the attempts of a retry have recorded in commits of their own. */
const recordedEvents = new AsyncLocalStorage<Set<string>>();

/** Every write of the config center goes through this class. It has no Nest import, because `conclave dev` uses it. */
export class StoreWriter {
  private readonly receipts: RequestReceipts;

  constructor(
    private readonly client: Pick<ConclaveClient, 'kv' | 'leases'>,
    private readonly wall: () => number,
    private readonly random: CenterRandom = systemRandom,
  ) {
    this.receipts = new RequestReceipts(client, wall);
  }

  /**
   * Applies the writes in one transaction, at most once. Without an audit entry among them, they must be idempotent
   * or fail their own conditions afterwards, because a lost response leads to a second request.
   *
   * @returns the revision (resolves); undefined when a condition failed.
   * @throws CenterError `unknown-outcome` (rejects) only when the store cannot confirm a lost response.
   */
  async commit(conditions: readonly Comparison[], writes: readonly Write[]): Promise<Revision | undefined> {
    const request = writes.length > 0 && writes.every(isTemporary) ? undefined : openRequest();
    const actions = writes.flatMap((write) => (write.kind === 'audit' ? [appliedAction(write.event)] : []));
    const { operations, auditKey } = encoded(writes, this.wall(), this.random);
    const revision = await this.withReceiptLease(async () => {
      if (request?.key === undefined)
        return applyOnce(this.client, { conditions, operations, auditKey }, this.wall);
      const [isOpen, receipt] = await this.receipts.partOf(request.key, [...request.actions, ...actions]);
      const transaction = {
        conditions: [...conditions, isOpen],
        operations: [...operations, receipt],
        auditKey,
      };
      return (await applyOnce(this.client, transaction, this.wall)) ?? this.checkNotCancelled(request.key);
    });
    if (revision !== undefined && request !== undefined && writes.length > 0) {
      request.hasWritten = true;
      request.actions.push(...actions);
    }
    return revision;
  }

  /**
   * A commit of messages between the center and instances. They are no effect of a request, so they leave no receipt.
   *
   * @returns false (resolves) when a condition failed.
   */
  async commitMessages(
    conditions: readonly Comparison[],
    operations: readonly Operation[],
  ): Promise<boolean> {
    const transaction = { conditions, operations, auditKey: undefined };
    return (await applyOnce(this.client, transaction, this.wall)) !== undefined;
  }

  /** Makes one operation of several, for a commit that would exceed the store's limit of operations. */
  nested(operations: readonly Operation[]): Operation {
    return op.txn(this.client.kv.txn().do(...operations));
  }

  /** A commit without conditions. */
  async write(...writes: readonly Write[]): Promise<Revision> {
    return (await this.commit([], writes))!;
  }

  /**
   * Compare-and-retry. An attempt reads, commits, and returns undefined if another write came first. It needs no
   * pause, because each lost attempt means that another one has succeeded.
   *
   * @param subject what is being changed, for the error.
   * @throws CenterError `conflict` (rejects) after the deadline.
   */
  retry<T>(subject: string, attempt: () => Promise<T | undefined>): Promise<T> {
    return recordedEvents.run(recordedEvents.getStore() ?? new Set(), async () => {
      const until = this.wall() + retryDeadlineMs;
      for (let count = 0; count < attemptsMax && (count === 0 || this.wall() < until); count += 1) {
        const result = await attempt();
        if (result !== undefined) return result;
      }
      throw new ContentionError(subject);
    });
  }

  /** Audits actions before they take effect, so a failure means that nothing was changed. A retry records them once. */
  async record(by: Actor, ...events: readonly AuditEvent[]): Promise<void> {
    const recorded = recordedEvents.getStore();
    const text = JSON.stringify([by, events]);
    if (recorded?.has(text) === true) return;
    await this.write(...events.map((event) => audited(by, event)));
    recorded?.add(text);
  }

  /** Audits a change that cannot be part of a transaction, such as one to users or roles, after it succeeded. */
  async recordApplied(by: Actor, event: AuditEvent): Promise<void> {
    await this.record(by, event).catch((cause: unknown) => {
      const message = 'the change was applied, but its audit entry may be missing; check the Cluster page';
      throw new CenterError({ code: 'unknown-outcome', message }, { cause });
    });
  }

  /** Precedes a change that cannot be part of a transaction, so that the request never counts as not applied. */
  async announce(): Promise<void> {
    if (openRequest()?.key !== undefined) await this.write();
  }

  /** Stops a request from writing, wherever it runs, and returns what it has done. */
  async cancel(user: string | undefined, id: string): Promise<RequestOutcome> {
    // The request may have been sent without a login, and have enabled authentication.
    const keys = [...new Set([user, undefined])].map((sender) => receiptKey(sender, id));
    await this.withReceiptLease(async () => this.write(...(await this.receipts.cancellations(keys))));
    const outcomes = await Promise.all(keys.map((key) => this.receipts.read(key)));
    return outcomes.find(({ state }) => state !== 'not-applied') ?? { state: 'not-applied' };
  }

  private async checkNotCancelled(receipt: string): Promise<undefined> {
    if ((await this.client.kv.get(cancellationKey(receipt))) === null) return undefined;
    const message = 'this request was stopped because its client requested its outcome; send a new request';
    throw new CenterError({ code: 'conflict', message });
  }

  private withReceiptLease<T>(work: () => Promise<T>): Promise<T> {
    return work().catch((error: unknown) => {
      if (!isRejection(error, 'LeaseNotFound')) throw error;
      this.receipts.forgetLease();
      return work();
    });
  }
}

/** The size of the rows that these writes put. */
export function bytesOfWrites(writes: readonly Write[]): number {
  return bytesOfPuts(encoded(writes, 0, systemRandom).operations);
}

/** A row with a lease, such as a preflight check, is no lasting effect of a request. */
function isTemporary(write: Write): boolean {
  return write.kind === 'put' && write.options.lease !== undefined;
}

function encoded(
  writes: readonly Write[],
  now: number,
  random: CenterRandom,
): { readonly operations: readonly Operation[]; readonly auditKey: string | undefined } {
  let auditKey: string | undefined;
  const suffixes = auditSuffixes(writes.filter(({ kind }) => kind === 'audit').length, random);
  const operations = writes.map((write) => {
    if (write.kind !== 'audit') return write;
    const { key, value } = auditRow(write, now, suffixes.shift());
    auditKey = key;
    return op.put(key, value);
  });
  return { operations, auditKey };
}
