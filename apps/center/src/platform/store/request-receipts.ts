import { AsyncLocalStorage } from 'node:async_hooks';
import { createHash } from 'node:crypto';
import { type AppliedAction, type RequestOutcome } from '@conclave/center-api';
import {
  compare,
  type Comparison,
  type ConclaveClient,
  type LeaseId,
  op,
  type Operation,
} from '@conclave/client';
import { type AuditEvent } from '../audit-log/audit-events.js';

const root = '/conclave/requests/';
/** Receipts share a lease for this long. It then lasts for the five minutes in which clients can use them. */
const leaseUseMs = 60_000;
const leaseTtlMs = leaseUseMs + 5 * 60_000;

/** What one HTTP request has written so far. */
export interface RequestProgress {
  /** The key of its receipt. Undefined for a request without an ID. */
  readonly key: string | undefined;
  readonly actions: AppliedAction[];
  hasWritten: boolean;
  /** A timer or socket that the request created keeps its context. What they write later is not part of it. */
  isOver: boolean;
}

export const requestProgress = new AsyncLocalStorage<RequestProgress>();

export function openRequest(): RequestProgress | undefined {
  const progress = requestProgress.getStore();
  return progress?.isOver === false ? progress : undefined;
}

/** The key includes the user, so a user cannot read or cancel another user's request. */
export function receiptKey(user: string | undefined, id: string): string {
  return (
    root +
    createHash('sha256')
      .update(JSON.stringify([user, id]))
      .digest('hex')
  );
}

/** It exists once a client has been given the outcome, and fails every later commit of the request. */
export function cancellationKey(receipt: string): string {
  return `${receipt}/cancelled`;
}

export function appliedAction(event: AuditEvent): AppliedAction {
  if (!('releases' in event)) return { action: event.action };
  const numbers = [...event.releases].map(([name, number]) => [name, String(number)] as const);
  return { action: event.action, releases: Object.fromEntries(numbers) };
}

/**
 * Each commit of a request with an ID also rewrites that request's receipt. So any center can tell what the request
 * has done, even if the one that handled it has crashed.
 */
export class RequestReceipts {
  private shared: { readonly lease: LeaseId; readonly at: number } | undefined;

  constructor(
    private readonly client: Pick<ConclaveClient, 'kv' | 'leases'>,
    private readonly wall: () => number,
  ) {}

  /** The condition and the write that a commit adds. */
  async partOf(key: string, actions: readonly AppliedAction[]): Promise<readonly [Comparison, Operation]> {
    const row = JSON.stringify({ version: 1, actions });
    return [compare.missing(cancellationKey(key)), op.put(key, row, { lease: await this.lease() })];
  }

  /** The writes that cancel requests. Commit them before {@link read}. */
  async cancellations(keys: readonly string[]): Promise<readonly Operation[]> {
    const lease = await this.lease();
    return keys.map((key) => op.put(cancellationKey(key), '', { lease }));
  }

  async read(key: string): Promise<RequestOutcome> {
    const entry = await this.client.kv.get(key);
    if (entry === null) return { state: 'not-applied' };
    const { actions } = JSON.parse(entry.text) as { readonly actions: readonly AppliedAction[] };
    return { state: 'interrupted', actions, revision: String(entry.modRevision) };
  }

  /** Call this when the store no longer has the lease, as after a restore. */
  forgetLease(): void {
    this.shared = undefined;
  }

  private async lease(): Promise<LeaseId> {
    const at = this.wall();
    if (this.shared === undefined || Math.abs(at - this.shared.at) >= leaseUseMs)
      this.shared = { lease: await this.client.leases.grantOnce(leaseTtlMs), at };
    return this.shared.lease;
  }
}
