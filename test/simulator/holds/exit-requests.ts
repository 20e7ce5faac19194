import { TransportError } from '@conclave/client';
import { MemberTransport } from '../workers/member-transport.js';
import { sdkRequest } from '../workers/sdk-requests.js';
import { clockOf, type WorkerMachine } from '../workers/worker-process.js';
import { type Draw } from '../world/fate.js';
import { Gate } from '../world/gate.js';
import { type HoldParts } from './hold-parts.js';

const txnPath = '/etcdserverpb.KV/Txn';

/** Longer than a TTL, so that a request can arrive when a successor holds the name. */
const delayMaxMs = 5_000;

export function payloadOf(request: Uint8Array): Uint8Array {
  return sdkRequest(txnPath, request, () => 0n).command!.payload;
}

/** Replaces the SDK's exit thread. A request arrives on time, late, both, or never. */
export function deliver(parts: HoldParts, machine: WorkerMachine, request: Uint8Array, draw: Draw): void {
  const { schedule, members, count } = parts;
  const send = (): void => {
    const gate = new Gate(schedule);
    const clock = clockOf(parts, machine, gate);
    const thread = { ...parts, ...machine, gate, clock, transports: new Set<MemberTransport>() };
    new MemberTransport(thread, draw.pick(members), { onLost: () => undefined })
      .unary(txnPath, request, { timeoutMs: 1_000, metadata: {} })
      .catch((error: unknown) => {
        if (!(error instanceof TransportError)) schedule.fail(error);
      });
  };
  const isOnTime = draw.chance(0.7);
  const isLate = draw.chance(0.5);
  if (isOnTime) {
    count('exitRequestsOnTime');
    send();
  }
  if (isLate) {
    count('exitRequestsLate');
    schedule.after(draw.below(delayMaxMs), `a late exit request of worker ${machine.number}`, send);
  }
  if (!isOnTime && !isLate) count('exitRequestsLost');
}
