import { CenterError } from '@conclave/center-api';
import { isConclaveError, type Timer } from '@conclave/client';
import { Injectable, type OnModuleDestroy, type OnModuleInit } from '@nestjs/common';
import { filter, type Subscription } from 'rxjs';
import { centerPrefixes } from '@conclave/config-model';
import { CenterClock, DefectLog } from '../../platform/runtime/runtime.js';
import { LiveRows } from '../../platform/store/live-rows.js';
import { Tombstones } from '../../platform/store/tombstones.js';
import { PurgeSteps } from './purge-steps.js';
import { ReaderWatch } from './reader-watch.js';
import { linksOf, usagesOf } from './usages.js';

export const purgeIntervalMs = 5 * 60_000;

/**
 * Purges deleted objects when they are due. Every center does so without coordination, because each step is
 * conditional. Without a pending purge it has no timer and no watch, and writes nothing.
 */
@Injectable()
export class Purger implements OnModuleInit, OnModuleDestroy {
  private changes: Subscription | undefined;
  private timer: Timer | undefined;
  private last: Promise<void> = Promise.resolve();
  private isQueued = false;
  private isStopped = false;

  constructor(
    private readonly rows: LiveRows,
    private readonly tombstones: Tombstones,
    private readonly readers: ReaderWatch,
    private readonly steps: PurgeSteps,
    private readonly clock: CenterClock,
    private readonly defects: DefectLog,
  ) {}

  onModuleInit(): void {
    this.changes = this.rows
      .views$('catalogue')
      .pipe(filter(({ changed }) => [...changed].some((key) => key.startsWith(centerPrefixes.deleted))))
      // Requests to the center report a watch that the store denies.
      .subscribe({ next: () => void this.run(), error: () => undefined });
  }

  onModuleDestroy(): void {
    this.isStopped = true;
    this.changes?.unsubscribe();
    this.timer?.cancel();
    this.readers.stop();
  }

  /** Queues a pass, and resolves after it. A failed pass is retried after the interval. */
  run(): Promise<void> {
    if (this.isQueued) return this.last;
    this.isQueued = true;
    this.last = this.last.then(async () => {
      this.isQueued = false;
      this.timer?.cancel();
      const isPending = !this.isStopped && (await this.pass().catch((error: unknown) => this.failed(error)));
      if (!isPending || this.isStopped) this.readers.stop();
      else this.timer = this.clock.setTimer(purgeIntervalMs, () => void this.run());
    });
    return this.last;
  }

  /** @returns whether a purge was pending (resolves). */
  private async pass(): Promise<boolean> {
    const pending = (await this.tombstones.read()).all.filter(({ row }) => row.suspended === undefined);
    if (pending.length === 0) return false;
    // Only what was due before the reports were checked can be purged.
    const now = this.clock.wall();
    await this.readers.catchUp(pending.map(({ row }) => row.unusedAt).reduce((a, b) => (a < b ? a : b)));
    const links = linksOf(await this.rows.view('config'), await this.tombstones.read());
    // A tombstone that `catchUp` has changed has a newer revision, so its purge does not begin.
    for (const tombstone of pending) {
      const { object, row } = tombstone;
      // A dependent can return by being restored or suspended, or through a center of an earlier version.
      const [dependent] = row.isPurging ? [] : usagesOf(object, links);
      if (dependent !== undefined) await this.steps.suspend(object, dependent, row.unusedAt + 1n);
      else if (row.isPurging || row.purgeAt <= now) {
        // One failing purge must not hold up the others.
        await this.steps.purge(tombstone).catch((error: unknown) => this.failed(error));
      }
    }
    return true;
  }

  private failed(error: unknown): true {
    const isOutage =
      error instanceof CenterError ? error.code === 'unavailable' : isConclaveError(error) && error.retryable;
    if (!isOutage && !this.isStopped) this.defects.report(error);
    return true;
  }
}
