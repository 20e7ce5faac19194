import { type StateView } from '@conclave/client';
import { centerPrefixes } from '@conclave/config-model';
import { Injectable, type OnApplicationShutdown, type OnModuleInit } from '@nestjs/common';
import { map } from 'rxjs';
import { type JobQueue, Jobs } from '../../platform/jobs/jobs.js';
import { CenterClock } from '../../platform/runtime/runtime.js';
import { type LiveRow, LiveRows } from '../../platform/store/live-rows.js';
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
export class Purger implements OnModuleInit, OnApplicationShutdown {
  private queue: JobQueue<void> | undefined;

  constructor(
    private readonly rows: LiveRows,
    private readonly tombstones: Tombstones,
    private readonly readers: ReaderWatch,
    private readonly steps: PurgeSteps,
    private readonly clock: CenterClock,
    private readonly jobs: Jobs,
  ) {}

  onModuleInit(): void {
    const isAboutDeletion = ({ entries, changed }: StateView<LiveRow>, isFirst: boolean): boolean =>
      [...(isFirst ? entries.keys() : changed)].some((key) => key.startsWith(centerPrefixes.deleted));
    this.queue = this.jobs.add({
      name: 'purge',
      trigger: () =>
        this.rows
          .views$('catalogue')
          .pipe(map((view, at) => (isAboutDeletion(view, at === 0) ? [undefined] : []))),
      run: () => this.pass(),
    });
  }

  /** This follows the end of all jobs, so a pass that it interrupts does not count as failed. */
  onApplicationShutdown(): void {
    this.readers.stop();
  }

  /** Queues a pass, and resolves after it. */
  async run(): Promise<void> {
    await this.queue?.push();
  }

  /** @returns the time until the next pass, while a purge is pending (resolves). */
  private async pass(): Promise<number | void> {
    const pending = (await this.tombstones.read()).all.filter(({ row }) => row.suspended === undefined);
    if (pending.length === 0) return this.readers.stop();
    // Only what was due before the reports were checked can be purged.
    const now = this.clock.wall();
    await this.readers.catchUp(pending.map(({ row }) => row.unusedAt).reduce((a, b) => (a < b ? a : b)));
    const links = linksOf(await this.rows.view('config'), await this.tombstones.read());
    // A tombstone that `catchUp` has changed has a newer revision, so its purge does not begin.
    const failures: unknown[] = [];
    for (const tombstone of pending) {
      const { object, row } = tombstone;
      // A dependent can return by being restored or suspended.
      const [dependent] = row.isPurging ? [] : usagesOf(object, links);
      if (dependent !== undefined) await this.steps.suspend(object, dependent, row.unusedAt + 1n);
      else if (row.isPurging || row.purgeAt <= now) {
        // One failing purge must not hold up the others.
        await this.steps.purge(tombstone).catch((error: unknown) => failures.push(error));
      }
    }
    if (failures.length > 0) throw failures[0];
    return purgeIntervalMs;
  }
}
