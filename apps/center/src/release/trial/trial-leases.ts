import { type Lease, type StateView, type Timer } from '@conclave/client';
import { type Actor, currentKey, trialKey } from '@conclave/config-model';
import { Injectable, type OnModuleDestroy, type OnModuleInit } from '@nestjs/common';
import { combineLatest, type Subscription } from 'rxjs';
import { CenterClock, StoreClient } from '../../platform/runtime/runtime.js';
import { type LiveRow, LiveRows, ofKind } from '../../platform/store/live-rows.js';
import { TrialEndings } from './trial-endings.js';
import { triedKey, triedNamespaces } from './trial-rows.js';
import { type StartedTrial } from './trial-starts.js';

/** How long a trial remains after its center has ended. */
const leaseTtl = '10s';

const byItself: Actor = { kind: 'program', name: 'conclave center', verified: true };

interface KeptTrial {
  readonly lease: Lease;
  readonly timer: Timer;
  /** The revision at which the row of the trial was written. */
  readonly revision: bigint;
}

/**
 * Renews the leases of the trials that this center has started, each until its time is over. It also ends
 * trials that are over for other reasons, including those of other centers.
 *
 * Invariant: a lease is renewed exactly as long as its trial is in `kept`, which is keyed by the trial's row.
 */
@Injectable()
export class TrialLeases implements OnModuleInit, OnModuleDestroy {
  private readonly kept = new Map<string, KeptTrial>();
  private readonly ending = new Set<string>();
  private watching: Subscription | undefined;

  constructor(
    private readonly client: StoreClient,
    private readonly rows: LiveRows,
    private readonly endings: TrialEndings,
    private readonly clock: CenterClock,
  ) {}

  onModuleInit(): void {
    this.watching = combineLatest([this.rows.views$('trials'), this.rows.views$('config')]).subscribe({
      next: ([trials, config]) => this.look(trials, config),
      // The watch was refused by the store. Requests to the center report that.
      error: () => undefined,
    });
  }

  /** Stops renewing. The trials of this center end with their leases. */
  onModuleDestroy(): void {
    this.watching?.unsubscribe();
    for (const { timer } of this.kept.values()) timer.cancel();
  }

  grant(): Promise<Lease> {
    return this.client.leases.grant({ ttl: leaseTtl });
  }

  keep(env: string, { trial, row, revision }: StartedTrial, lease: Lease): void {
    const key = trialKey(env, trial);
    const timer = this.clock.setTimer(row.until - row.startedAt, () => {
      // The lease is revoked even if the reason cannot be written.
      void this.endings
        .end(env, trial, byItself, 'time-over')
        .catch(() => undefined)
        .then(() => this.release(key));
    });
    this.kept.set(key, { lease, timer, revision });
  }

  /** Stops renewing the lease of a trial, and revokes it. */
  private release(key: string): Promise<void> | undefined {
    const kept = this.kept.get(key);
    this.kept.delete(key);
    kept?.timer.cancel();
    return kept?.lease.revoke();
  }

  private look(trials: StateView<LiveRow>, config: StateView<LiveRow>): void {
    for (const { value, modRevision } of trials.entries.values()) {
      // The trial began after the view of the configuration was made, so the view cannot show that it is
      // over.
      if (config.revision < modRevision) continue;
      for (const { key, row } of ofKind([value], 'trial')) {
        const isOver = triedNamespaces(key.env, row).some((id) => {
          const released = config.entries.get(currentKey(id))?.modRevision ?? 0n;
          return released > modRevision || !config.entries.has(triedKey(id, row.instance));
        });
        if (isOver) this.end(key.env, key.trial);
      }
    }
    for (const [key, { revision }] of this.kept) {
      if (trials.revision >= revision && !trials.entries.has(key)) void this.release(key);
    }
  }

  private end(env: string, trial: string): void {
    if (this.ending.has(trial)) return;
    this.ending.add(trial);
    void this.endings
      .end(env, trial, byItself)
      // After a failure, the next change in the store leads to another attempt.
      .catch(() => undefined)
      .finally(() => this.ending.delete(trial));
  }
}
