import { type RequestOutcome } from '@conclave/center-api';
import { type Timer } from '@conclave/client';
import { Injectable } from '@nestjs/common';
import { LRUCache } from 'lru-cache';
import { CenterClock } from '../../platform/runtime/runtime.js';

/** A response can contain a secret, so it is dropped soon. The receipt in the store lasts longer. */
const keptMs = 60_000;
const charactersMax = 16 * 1024 * 1024;
const overhead = 500;

interface KeptResponse {
  readonly outcome: RequestOutcome;
  readonly expiry: Timer;
}

/** The responses to this center's writes with an ID, by the key of their receipt. They are only in memory. */
@Injectable()
export class RecentResponses {
  private readonly pending = new Map<string, Promise<RequestOutcome>>();
  private readonly finished = new LRUCache<string, KeptResponse>({
    maxSize: charactersMax,
    sizeCalculation: ({ outcome }) => overhead + (outcome.state === 'succeeded' ? outcome.body.length : 0),
    dispose: ({ expiry }) => expiry.cancel(),
  });

  constructor(private readonly clock: CenterClock) {}

  /** A promise while the request is running. */
  get(key: string): Promise<RequestOutcome> | RequestOutcome | undefined {
    return this.pending.get(key) ?? this.finished.get(key)?.outcome;
  }

  /** @param outcome never rejects. */
  async keep(key: string, outcome: Promise<RequestOutcome>): Promise<void> {
    this.pending.set(key, outcome);
    this.finished.set(key, {
      outcome: await outcome,
      expiry: this.clock.setTimer(keptMs, () => this.finished.delete(key)),
    });
    this.pending.delete(key);
  }
}
