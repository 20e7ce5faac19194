import { once } from 'node:events';
import { Worker } from 'node:worker_threads';

/**
 * Sends requests on a fixed schedule, whether or not earlier ones have completed. Latency counts from the scheduled
 * time, so a stall affects every request that was due during it.
 *
 * @returns the latencies in milliseconds, ascending.
 * @throws the error of a failed request.
 */
export async function openLoop(
  send: () => Promise<unknown>,
  perSecond: number,
  seconds: number,
): Promise<Float64Array> {
  const workerData = { count: Math.ceil(perSecond * seconds), intervalMs: 1000 / perSecond };
  const ticker = new Worker(new URL('./ticker.js', import.meta.url), { workerData });
  const requests: Promise<number>[] = [];
  ticker.on('message', (due: number) => {
    const request = send().then(() => Number(process.hrtime.bigint()) / 1e6 - due);
    // Promise.all reports a failure after the last tick. Until then it must not be an unhandled rejection.
    request.catch(() => undefined);
    requests.push(request);
  });
  await once(ticker, 'exit');
  return Float64Array.from(await Promise.all(requests)).sort();
}
