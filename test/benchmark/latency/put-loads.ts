import { setTimeout as sleep } from 'node:timers/promises';
import { h2load } from '../h2load.js';
import { percentile } from '../key-load.js';
import { type MixTarget } from '../mix/mix-target.js';
import { putLoad } from '../requests.js';
import { openLoop } from './open-loop.js';

/** A cluster of Conclave or of etcd. */
export type PutTarget = Pick<MixTarget, 'url' | 'token' | 'tls' | 'pids' | 'call' | 'header'> & {
  readonly name: string;
};

export const steadyRate = 1_000;
/** h2load runs this much longer than the measurement, so that the last revision is read under load. */
const tailSeconds = 0.1;

/**
 * Committed puts per second, sent by h2load. h2load counts a gRPC error as a success, so the rate is taken from the
 * store's revision instead.
 */
export async function putRate(target: PutTarget, connections: number, seconds: number): Promise<number> {
  const { url, token, tls } = target;
  const connectSeconds = tls && connections > 1 ? 0.6 : 0.2;
  const effort = { rounds: 1, warmUpSeconds: 0, seconds: connectSeconds + seconds + tailSeconds };
  const sample = async (afterSeconds: number): Promise<{ revision: number; at: number }> => {
    await sleep(afterSeconds * 1000);
    return { revision: Number((await target.header()).revision), at: performance.now() };
  };
  const [first, last] = await Promise.all([
    sample(connectSeconds),
    sample(connectSeconds + seconds),
    h2load({ ...putLoad(connections, 1, effort), url, ...(token === undefined ? {} : { token }) }),
  ]);
  if (last.revision === first.revision) throw new Error(`${target.name} committed none of the puts`);
  return ((last.revision - first.revision) * 1000) / (last.at - first.at);
}

/** The 99th percentile of put latency in milliseconds, at a steady rate. */
export async function steadyPutP99(target: PutTarget, seconds: number): Promise<number> {
  const { path, message } = putLoad(1, 1, { rounds: 1, seconds, warmUpSeconds: 0 });
  return percentile(await openLoop(() => target.call(path, message), steadyRate, seconds), 0.99);
}
