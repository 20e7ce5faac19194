import { type Buffer } from 'node:buffer';
import { etcdserverpb, GrpcStatus, ProtocolError } from '@conclave/protocol';
import { nobody } from '../../auth/caller.js';
import { type TouchedKeys } from '../../auth/touched-keys.js';
import { asProtocolError } from '../decode.js';
import { type Reply, type RequestCaller } from '../method.js';
import { type CallerStore } from './caller-store.js';
import { createdAt, getOp, putOp, Queue } from './queue.js';
import { cancelled, WaitingCall } from './waiting-call.js';
import { type QueueEntry, withdraw } from './withdrawal.js';

/** The TTL of the lease that a caller without one gets. As in etcd, the member does not renew it. */
const defaultTtlSeconds = 60n;
const catchUpRetryMs = 100;
const onlyDeletes = [etcdserverpb.WatchCreateRequest_FilterType.NOPUT];

/** A Lock or Campaign request. */
export interface AcquisitionRequest {
  readonly name: Buffer;
  readonly lease: bigint;
  /** Undefined for a lock, which keeps the value of an existing key. */
  readonly value?: Buffer;
}

/** The differences between Lock and Campaign. */
export interface AcquisitionKind {
  /** The error for a waiter whose key was deleted, with its lease or otherwise. */
  readonly expired: ProtocolError;
  response(header: etcdserverpb.ResponseHeader, entry: QueueEntry): Uint8Array;
}

/** The caller must be allowed to read the queue, to write its key, and to attach a key to its lease. */
export function neededToAcquire({ name, lease }: AcquisitionRequest): TouchedKeys {
  const needed = new Queue(name).neededToJoin(lease);
  return lease === 0n ? needed : needed.lease(lease);
}

/**
 * One Lock or Campaign call: puts its key into the queue and responds when no older key is left.
 *
 * Invariant: the call either is granted, or fails and withdraws the key that it is known to have written.
 */
export class Acquisition {
  private readonly queue: Queue;
  private readonly call: WaitingCall;
  private isReplied = false;
  private isEnqueued = false;

  constructor(
    private readonly store: CallerStore,
    private readonly request: AcquisitionRequest,
    private readonly kind: AcquisitionKind,
    private readonly context: RequestCaller,
    private readonly reply: Reply,
  ) {
    this.queue = new Queue(request.name);
    this.call = new WaitingCall(store, this.queue, context, (reason) => this.fail(reason));
  }

  start(): void {
    // Permissions are checked here from now on, so that a denial withdraws the key.
    this.context.wasPassedOn = true;
    this.context.onCancel = () => this.call.end(cancelled);
    this.call.run(() => this.acquire());
  }

  rightsChanged(): void {
    const { machine, clients } = this.store.parts;
    const needed = this.queue.neededToJoin(this.request.lease);
    const denial = machine.access.refusalOf(this.context.caller ?? nobody, needed);
    if (denial === undefined || this.isReplied) return;
    clients.refused(this.context, needed);
    this.call.end(denial);
  }

  private async acquire(): Promise<void> {
    const { parts } = this.store;
    const { name } = this.context.caller ?? nobody;
    const forget = this.context.requireLeader
      ? parts.leaderless.whenLost(() => this.call.end(ProtocolError.of('NoLeader')))
      : undefined;
    parts.streams.add(name, this);
    let entry: QueueEntry | undefined;
    try {
      entry = await this.enqueue();
      this.isEnqueued = true;
      await this.waitForTurn(entry);
      return this.grant(entry);
    } catch (error) {
      this.call.end(asProtocolError(error));
    } finally {
      parts.streams.remove(name, this);
      forget?.();
    }
    if (entry !== undefined) await withdraw(parts, this.queue, entry);
  }

  /**
   * The write is not interrupted, because a withdrawal needs its revision. An existing key keeps its place and is
   * written again, which protects it from the withdrawal of the earlier call.
   */
  private async enqueue(): Promise<QueueEntry> {
    const { store, context, request } = this;
    this.call.throwIfEnded();
    const lease = request.lease === 0n ? await store.grant(context, defaultTtlSeconds) : request.lease;
    this.call.throwIfEnded();
    const key = this.queue.keyOf(lease);
    const { value } = request;
    const put = putOp({ key, lease, ...(value && { value }) });
    const txn =
      value === undefined
        ? {
            compare: [createdAt(key, 0n)],
            success: [put],
            failure: [putOp({ key, lease, ignore_value: true }), getOp(key)],
          }
        : { compare: [], success: [put, getOp(key)], failure: [] };
    const { header, responses } = await store.txn(context, txn);
    const written = header?.revision ?? 0n;
    const read = responses.at(1)?.response;
    const created = read?.$case === 'response_range' ? read.value.kvs[0].create_revision : written;
    return { key, lease, created, written };
  }

  /** Watches only the predecessor and the own key, so a release wakes one waiter however long the queue is. */
  private async waitForTurn(entry: QueueEntry): Promise<void> {
    for (;;) {
      const { kv, revision } = await this.call.first(this.queue.predecessorOf(entry.created));
      if (kv === undefined) return;
      this.throwIfExpired(entry);
      const watched = [kv.key, entry.key].map((key) => ({ key, filters: onlyDeletes }));
      await this.call.changes(watched, revision);
      this.throwIfExpired(entry);
      await this.catchUp();
    }
  }

  /** A lagging member may not know yet that the waiter's lease has expired. A failover does not cost it its place. */
  private async catchUp(): Promise<void> {
    const { replica, clock } = this.store.parts;
    for (;;) {
      try {
        return await this.call.catchUp();
      } catch (error) {
        this.call.throwIfEnded();
        if (replica.refusal !== undefined || asProtocolError(error).code !== GrpcStatus.Unavailable)
          throw error;
      }
      await this.call.step<void>((resolve) => {
        const timer = clock.after(catchUpRetryMs, resolve);
        return () => timer.cancel();
      });
    }
  }

  /** No older key can appear, so the key holds the lock at the current revision if it still exists. */
  private grant(entry: QueueEntry): void {
    this.call.throwIfEnded();
    this.throwIfExpired(entry);
    const header = this.store.header(this.store.parts.store.currentRevision);
    this.respond(undefined, this.kind.response(header, entry));
  }

  private throwIfExpired({ key, created }: QueueEntry): void {
    if (this.store.parts.store.head(key.toString('latin1'))?.create !== Number(created))
      throw this.kind.expired;
  }

  /** A member that leaves service cannot withdraw a write that is still pending, so the outcome is unknown. */
  private fail(reason: ProtocolError): void {
    const isDismissed = reason.reason === 'NoLeader' && this.store.parts.service.cause !== undefined;
    this.respond(isDismissed && !this.isEnqueued ? ProtocolError.of('Timeout') : reason, undefined);
  }

  private respond(...outcome: Parameters<Reply>): void {
    if (this.isReplied) return;
    this.isReplied = true;
    this.reply(...outcome);
  }
}
