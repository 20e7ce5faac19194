import { Buffer } from 'node:buffer';
import { etcdserverpb as pb, joined, KvOperationReader } from '@conclave/protocol';
import { KvMachine } from '../../../apply/kv-machine.js';
import { MemoryBackend } from '../../../backend/memory-backend.js';
import { Lessor } from '../../../lease/lessor.js';
import { MvccStore } from '../../../mvcc/mvcc-store.js';
import { ManualClock } from '../../../platform/manual-clock.js';
import { type MemberComponents } from '../../member-components.js';
import { type Meter } from '../../../platform/meter.js';
import { type Reply, type RequestCaller } from '../../method.js';
import { rangeMethod } from '../range.js';
import { RangeTurns } from '../range-turns.js';
import { readTxn } from '../read-txn.js';
import { ResponseHeader } from '../../response-header.js';
import { SliceTurns } from '../../slice-turns.js';

export const newCaller = (): RequestCaller => ({
  token: undefined,
  requireLeader: false,
  onCancel: undefined,
});

/** The parts of a member that reads need. Its state may always be read, and a test acts between the slices. */
export class ReadingMember {
  readonly store = MvccStore.open(new MemoryBackend());
  readonly parts: MemberComponents;
  /** The number of pauses between slices so far. */
  pauses = 0;
  inPause = (): void => undefined;
  readonly turns: RangeTurns;

  constructor(meter: Meter, maxRequestBytes = 4_096) {
    const { store } = this;
    const defer = (next: () => void): void => {
      this.pauses++;
      this.inPause();
      next();
    };
    this.turns = new RangeTurns(new SliceTurns(new ManualClock()), meter);
    this.parts = {
      store,
      machine: { kv: new KvMachine(store, Lessor.recover(store.backend)) },
      header: new ResponseHeader(1n, 2n, () => 3),
      replica: { linearizable: (done: (error: undefined) => void) => done(undefined) },
      clock: { now: () => 0, defer },
      meter,
      limits: { maxRequestBytes },
    } as unknown as MemberComponents;
  }

  /** Puts keys in one revision. */
  put(keys: readonly string[], value: string | Uint8Array): void {
    const txn = this.store.begin();
    for (const key of keys) txn.put(key, Buffer.from(value), 0n);
    txn.end();
  }

  /** @throws ProtocolError */
  range(request: Partial<pb.RangeRequest>): pb.RangeResponse {
    const bytes = pb.RangeRequest.encode(pb.RangeRequest.fromPartial(request)).finish();
    return pb.RangeResponse.decode(
      answerOf((reply) => rangeMethod(this.parts, this.turns).call(bytes, newCaller(), reply)),
    );
  }

  /** @throws ProtocolError */
  txn(fields: Partial<pb.TxnRequest>): pb.TxnResponse {
    const bytes = pb.TxnRequest.encode(pb.TxnRequest.fromPartial(fields)).finish();
    const call = { request: new KvOperationReader().txn(bytes), bytes: bytes.length, context: newCaller() };
    return pb.TxnResponse.decode(answerOf((reply) => readTxn(this.parts, this.turns, { ...call, reply })));
  }
}

function answerOf(ask: (reply: Reply) => void): Uint8Array {
  const replies: Parameters<Reply>[] = [];
  ask((...given) => void replies.push(given));
  if (replies.length !== 1) throw new Error(`the read was answered ${replies.length} times`);
  const [[error, response = []]] = replies;
  if (error !== undefined) throw error;
  return joined(response);
}
