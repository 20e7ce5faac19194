import { Buffer } from 'node:buffer';
import { etcdserverpb, GrpcStatus, type mvccpb, ProtocolError } from '@conclave/protocol';
import { type RangeBounds } from '../../mvcc/range-bounds.js';
import { type RangeQuery } from '../../mvcc/range-query.js';
import { type RequestCaller } from '../method.js';
import { type OpenWatch } from '../watch/open-watches.js';
import { type CallerStore } from './caller-store.js';
import { type Queue } from './queue.js';

export const cancelled = ProtocolError.unnamed(GrpcStatus.Canceled, 'context canceled');

export type WatchedKeys = Partial<Pick<etcdserverpb.WatchCreateRequest, 'key' | 'range_end' | 'filters'>>;

/**
 * A call that waits for changes of a queue, one step at a time. `end` interrupts the current step, which then rejects
 * with the reason, as do all later steps.
 */
export class WaitingCall implements OpenWatch {
  readonly size = 1;
  private reason: ProtocolError | undefined;
  private interrupt: ((reason: ProtocolError) => void) | undefined;

  constructor(
    private readonly store: CallerStore,
    private readonly queue: Queue,
    readonly context: RequestCaller,
    private readonly onEnd: (reason: ProtocolError) => void,
  ) {}

  /** Runs `work`, during which a shutdown or a doubt about this member's data ends the call. It must not reject. */
  run(work: () => Promise<void>): void {
    const { waiting, watches } = this.store.parts;
    watches.add(this);
    waiting.run(this, () => work().finally(() => watches.remove(this)));
  }

  ranges(): Iterable<RangeBounds> {
    return [this.queue.bounds];
  }

  /** Only the first reason counts. */
  end(reason: ProtocolError): void {
    if (this.reason !== undefined) return;
    this.reason = reason;
    this.interrupt?.(reason);
    this.onEnd(reason);
  }

  throwIfEnded(): void {
    if (this.reason !== undefined) throw this.reason;
  }

  /** @param begin Starts the step, and returns the function that releases its resources. */
  async step<T>(
    begin: (resolve: (value: T) => void, reject: (error: unknown) => void) => (() => void) | undefined,
  ): Promise<T> {
    this.throwIfEnded();
    let release: (() => void) | undefined;
    try {
      const value = await new Promise<T>((resolve, reject) => {
        this.interrupt = reject;
        release = begin(resolve, reject);
      });
      this.throwIfEnded();
      return value;
    } finally {
      this.interrupt = undefined;
      release?.();
    }
  }

  catchUp(): Promise<void> {
    return this.step((resolve, reject) => void this.store.catchUp().then(resolve, reject));
  }

  /** Reads the first key that the query selects in this member's state. */
  async first(query: RangeQuery): Promise<{ kv: mvccpb.KeyValue | undefined; revision: bigint }> {
    // The range gets a context of its own, because it replaces `onCancel`.
    const { connection } = this.context;
    const context: RequestCaller = {
      token: undefined,
      requireLeader: false,
      connection,
      onCancel: undefined,
    };
    const { kvs, header } = await this.step<etcdserverpb.RangeResponse>((resolve, reject) => {
      this.store.range(context, query).then(resolve, reject);
      return () => context.onCancel?.();
    });
    return { kv: kvs[0], revision: header?.revision ?? 0n };
  }

  /** Resolves with the next events after `revision`, or with none if a compaction has removed them. */
  changes(watched: readonly WatchedKeys[], revision: bigint): Promise<readonly mvccpb.Event[]> {
    return this.step((resolve) => {
      const stream = this.store.parts.hub.open({
        send(message) {
          const { events, canceled } = etcdserverpb.WatchResponse.decode(Buffer.from(message));
          if (events.length > 0 || canceled) resolve(events);
          return true;
        },
      });
      for (const keys of watched)
        stream.create(
          etcdserverpb.WatchCreateRequest.fromPartial({ ...keys, start_revision: revision + 1n }),
        );
      return () => stream.close();
    });
  }
}
