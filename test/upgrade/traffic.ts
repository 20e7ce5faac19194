import { setTimeout as delay } from 'node:timers/promises';
import { ClosedError, type ConclaveClient } from '@conclave/client';
import { expect } from 'vitest';
import { patience } from '../e2e/cluster/shop-fixture.js';

/** Puts one value after the other, at most 50 a second, and remembers which were acknowledged. */
export class Traffic {
  private readonly acknowledged: string[] = [];
  private isStopped = false;
  private readonly done: Promise<void>;

  constructor(private readonly client: ConclaveClient) {
    this.done = this.run();
  }

  /** Stops after more than 500 acknowledged puts, and returns the keys of those that are missing. */
  async end(): Promise<string[]> {
    await expect.poll(() => this.acknowledged.length, patience).toBeGreaterThan(500);
    this.isStopped = true;
    await this.done;
    const found = new Set<string>();
    for await (const { key } of this.client.kv.stream('t/', { prefix: true })) found.add(key);
    return this.acknowledged.filter((key) => !found.has(key));
  }

  private async run(): Promise<void> {
    for (let number = 0; !this.isStopped; number++) {
      const key = `t/${number}`;
      const interval = delay(20);
      await this.client.kv.put(key, 'v').then(
        () => this.acknowledged.push(key),
        (error: unknown) => (this.isStopped ||= error instanceof ClosedError),
      );
      await interval;
    }
  }
}
