import { type Clock, type ConclaveClient } from '@conclave/client';
import { type FakeConclave } from '@conclave/client/testing';
import { type Role, type Site, type SiteOptions, type StartSite } from './site.js';

export const startFakeSite: StartSite = (sdk) => Promise.resolve(new FakeSite(sdk.fakeConclave()));

/** `fakeConclave()`, for portable scenarios. */
class FakeSite implements Site {
  readonly isFake = true;
  readonly endpoints: readonly string[] = [];
  private isPartitioned = false;

  constructor(private readonly conclave: FakeConclave) {}

  get clock(): Clock {
    return this.conclave.clock;
  }

  client(_role: Role, { config }: SiteOptions): ConclaveClient {
    return this.conclave.client({ scope: 'global', ...(config && { config }) });
  }

  wait(ms: number): Promise<void> {
    return this.conclave.advance(ms);
  }

  async complete<T>(work: Promise<T>): Promise<T> {
    const progress = { isSettled: false };
    void Promise.allSettled([work]).then(() => (progress.isSettled = true));
    await this.conclave.settle();
    while (!progress.isSettled) await this.wait(100);
    return work;
  }

  /** A partition affects all clients. It is lifted while the clock stands still, so no watch can reopen. */
  async operate<T>(work: () => Promise<T>): Promise<T> {
    if (!this.isPartitioned) return this.complete(work());
    // Healing ends all streams, and a lock's waiter then reads its queue at once. That read must meet the partition.
    this.conclave.heal();
    this.conclave.partition();
    await this.conclave.settle();
    this.conclave.heal();
    const result = await work();
    this.conclave.partition();
    return result;
  }

  resetStreams(): void {
    this.conclave.moveLeader();
  }

  beginOutage(): void {
    this.isPartitioned = true;
    this.conclave.partition();
  }

  cutOffMember(): void {
    throw new Error('the fake has no members');
  }

  replaceStore(): Promise<void> {
    this.conclave.replaceStore();
    return this.conclave.settle();
  }

  heal(): void {
    if (this.isPartitioned) this.conclave.heal();
    this.isPartitioned = false;
  }

  stop(): Promise<void> {
    return Promise.resolve();
  }
}
