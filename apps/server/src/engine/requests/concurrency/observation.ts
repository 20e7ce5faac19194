import { etcdserverpb, mvccpb, v3electionpb } from '@conclave/protocol';
import { asProtocolError, decodeRequest } from '../decode.js';
import { type RequestCaller, type RequestStream, type ResponseStream } from '../method.js';
import { type CallerStore } from './caller-store.js';
import { Queue } from './queue.js';
import { cancelled, WaitingCall } from './waiting-call.js';

const onlyPuts = [etcdserverpb.WatchCreateRequest_FilterType.NODELETE];

/**
 * One Observe stream: sends the leader, each of its new values, and each new leader. As in etcd, it sends nothing
 * while there is no leader. Nothing is buffered for a slow client: the stream continues from the store's history.
 */
export class Observation implements RequestStream {
  private call: WaitingCall | undefined;
  private isOver = false;
  private sent: mvccpb.KeyValue | undefined;

  constructor(
    private readonly store: CallerStore,
    private readonly context: RequestCaller,
    private readonly responses: ResponseStream,
  ) {}

  message(request: Uint8Array): void {
    if (this.call !== undefined || this.isOver) return;
    try {
      const queue = new Queue(decodeRequest(v3electionpb.LeaderRequest, request).name);
      const call = new WaitingCall(this.store, queue, this.context, (reason) => this.fail(reason));
      this.call = call;
      call.run(() => this.observe(call, queue).catch((error: unknown) => call.end(asProtocolError(error))));
    } catch (error) {
      this.fail(error);
    }
  }

  /** Without a request the stream would stay open and silent. */
  halfClose(): void {
    if (this.call !== undefined || this.isOver) return;
    this.isOver = true;
    this.responses.end();
  }

  cancel(): void {
    this.isOver = true;
    this.call?.end(cancelled);
  }

  private fail(error: unknown): void {
    if (this.isOver) return;
    this.isOver = true;
    this.responses.end(asProtocolError(error));
  }

  private async observe(call: WaitingCall, queue: Queue): Promise<never> {
    await call.catchUp();
    for (;;) {
      const { kv, revision } = await call.first(queue.holder);
      if (kv !== undefined) {
        await this.follow(call, kv, revision);
        continue;
      }
      const events = await call.changes([{ ...queue.span, filters: onlyPuts }], revision);
      const elected = events.at(0)?.kv;
      if (elected !== undefined) await this.follow(call, elected, elected.mod_revision);
    }
  }

  /** Sends the values of one leader, until its key is deleted or a compaction leaves a gap. */
  private async follow(call: WaitingCall, leader: mvccpb.KeyValue, since: bigint): Promise<void> {
    await this.send(call, leader, since);
    for (let revision = since; ;) {
      const events = await call.changes([{ key: leader.key }], revision);
      if (events.length === 0) return;
      for (const { type, kv } of events) {
        if (type === mvccpb.Event_EventType.DELETE || kv === undefined) return;
        revision = kv.mod_revision;
        await this.send(call, kv, revision);
      }
    }
  }

  private async send(call: WaitingCall, kv: mvccpb.KeyValue, revision: bigint): Promise<void> {
    call.throwIfEnded();
    // After a compaction the leader is read again, and may be unchanged.
    if (this.sent?.mod_revision === kv.mod_revision && this.sent.key.equals(kv.key)) return;
    this.sent = kv;
    const header = this.store.header(Number(revision));
    if (this.responses.send(v3electionpb.LeaderResponse.encode({ header, kv }).finish())) return;
    await call.step<void>((resolve) => {
      this.responses.onDrain = resolve;
      return undefined;
    });
  }
}
