import { cpuTimeOf } from '../cpu-time.js';
import { type MixTarget } from './mix-target.js';

/** Requests as the leader counts them, and CPU time in microseconds. h2load takes a gRPC error for a success. */
export interface Tally {
  readonly served: number;
  readonly refused: number;
  readonly membersCpu: number;
  /** The time of this process and of h2load. */
  readonly clientCpu: number;
}

/** Runs a load, and returns its rate with what it added to the tally. */
export async function tallied(
  target: MixTarget,
  load: () => Promise<number>,
): Promise<Tally & { rate: number }> {
  const before = await requestsOf(target);
  const membersBefore = cpuTimeOf(target.pids).total;
  const clientBefore = cpuTimeOf([process.pid]).total;
  const rate = await load();
  const membersCpu = cpuTimeOf(target.pids).total - membersBefore;
  const clientCpu = cpuTimeOf([process.pid]).total - clientBefore;
  const { served, refused } = await requestsOf(target);
  return { rate, served: served - before.served, refused: refused - before.refused, membersCpu, clientCpu };
}

async function requestsOf(target: MixTarget): Promise<Pick<Tally, 'served' | 'refused'>> {
  const counts = { served: 0, refused: 0 };
  const lines = (await target.metrics()).matchAll(
    /^grpc_server_handled_total\{.*grpc_code="(\w+)".*\} (\S+)$/gm,
  );
  for (const [, code, count] of lines) {
    if (code === 'OK') counts.served += Number(count);
    // The end of a round cancels what is under way. etcd counts some of these calls as Unknown.
    else if (code !== 'Canceled' && code !== 'Unknown') counts.refused += Number(count);
  }
  return counts;
}
