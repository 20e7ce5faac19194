import { etcdserverpb as pb } from '@conclave/protocol';
import { setTimeout as delay } from 'node:timers/promises';
import { median } from '../rounds.js';
import { type Wire } from './wire.js';

export interface PutLatency {
  readonly medianMs: number;
  readonly worstMs: number;
}

const pauseMs = 2;
const warmUpPuts = 50;

/** A client that has nothing to do with the job, and puts one key again and again. */
export class Bystander {
  private readonly request: Uint8Array;

  constructor(
    private readonly wire: Wire,
    key: string,
  ) {
    const put = pb.PutRequest.create({ key: Buffer.from(key), value: Buffer.alloc(100) });
    this.request = pb.PutRequest.encode(put).finish();
  }

  async warmUp(): Promise<void> {
    for (let count = 0; count < warmUpPuts; count++) await this.put();
  }

  async latencyDuring(job: Promise<unknown>): Promise<PutLatency> {
    let isOver = false;
    const end = (): void => void (isOver = true);
    job.then(end, end);
    const latencies: number[] = [];
    do {
      const started = performance.now();
      await this.put();
      latencies.push(performance.now() - started);
      await delay(pauseMs);
    } while (!isOver);
    return { medianMs: median(latencies), worstMs: Math.max(...latencies) };
  }

  private put(): Promise<unknown> {
    return this.wire.call('/etcdserverpb.KV/Put', this.request);
  }
}
