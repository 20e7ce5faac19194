import { type Held } from '@conclave/client';
import { type Holder } from '../checks/holder-check.js';
import { type LeasedKey } from '../checks/leased-keys.js';
import { type WorkerProcess } from '../workers/worker-process.js';

/** A lock or leadership as its application sees it. Reading it has no effect on the SDK. */
export class TrackedHold implements Holder {
  /** True until the work ends, or its grace period does. The key must stay for that long. */
  isWorking = true;
  readonly token: number;
  readonly row: LeasedKey;
  private deadline = 0;

  constructor(
    readonly who: string,
    readonly held: Held,
    private readonly process: WorkerProcess,
  ) {
    this.token = Number(held.token);
    this.row = { key: held.key, create: this.token, lease: held.leaseId };
    held.validity$.subscribe((validity) => {
      this.deadline = validity.kind === 'lost' ? 0 : validity.deadline;
    });
  }

  believes(): boolean {
    return this.isWorking && !this.process.isDead && this.process.clock.monotonic() < this.deadline;
  }
}
