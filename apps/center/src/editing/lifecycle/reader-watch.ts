import { op, type Revision, type RevisionBatch } from '@conclave/client';
import { Injectable } from '@nestjs/common';
import { BehaviorSubject, concatMap, filter, firstValueFrom, type Subscription } from 'rxjs';
import { CenterClock, StoreClient } from '../../platform/runtime/runtime.js';
import { Readership } from '../../platform/store/readership.js';
import { StoreWriter } from '../../platform/store/store-writer.js';
import { Tombstones } from '../../platform/store/tombstones.js';
import { dayMs } from './deletion.service.js';
import { PurgeSteps } from './purge-steps.js';
import { readsOfReport, withoutDenied } from './usages.js';

/** This prefix has no slash, so that it covers the reports and the checkpoint. */
const watched = '/conclave/instances';
/** The revision up to which some center has checked all reports. */
const checkpointKey = `${watched}-checked`;
/** After reports were lost to compaction, nightly and weekly jobs get this long to appear again. */
const afterGapMs = 8 * dayMs;

/**
 * Suspends the purge of whatever an instance reports to read. It follows the store's history and not the current
 * reports, so it also finds jobs that ran for a second, or while no center was running.
 *
 * Invariant: every report up to `checked.value` has been handled.
 */
@Injectable()
export class ReaderWatch {
  private watch:
    | { readonly checked: BehaviorSubject<Revision>; readonly subscription: Subscription }
    | undefined;

  constructor(
    private readonly client: StoreClient,
    private readonly writer: StoreWriter,
    private readonly tombstones: Tombstones,
    private readonly steps: PurgeSteps,
    private readonly clock: CenterClock,
    private readonly readership: Readership,
  ) {}

  /**
   * Resolves when all reports until now have been handled. Its own write to the watched range marks "now".
   *
   * @param since reports up to this revision are irrelevant.
   */
  async catchUp(since: Revision): Promise<void> {
    if (this.watch === undefined || this.watch.subscription.closed) {
      const stored = (await this.client.kv.get(checkpointKey))?.text ?? '';
      const checkpoint = /^\d+$/.test(stored) ? BigInt(stored) : 0n;
      this.watch = this.follow(checkpoint > since ? checkpoint : since);
    }
    const { checked } = this.watch;
    const revision = await this.writer.write(op.put(checkpointKey, checked.value.toString()));
    await firstValueFrom(checked.pipe(filter((each) => each >= revision)));
  }

  /** A pending `catchUp` rejects. */
  stop(): void {
    this.watch?.subscription.unsubscribe();
    this.watch?.checked.complete();
  }

  private follow(after: Revision): NonNullable<ReaderWatch['watch']> {
    const checked = new BehaviorSubject(after);
    const subscription = this.client.watch
      .events(watched, { prefix: true, fromRevision: after + 1n, filter: ['put'], trackKeys: false })
      .pipe(concatMap((batch) => this.check(batch)))
      .subscribe(checked);
    return { checked, subscription };
  }

  private async check({ revision, cause, changes }: RevisionBatch): Promise<Revision> {
    const deletions = await this.tombstones.read();
    if (cause !== 'change') {
      for (const { object } of deletions.all)
        await this.steps.postpone(object, (this.clock.latest?.() ?? this.clock.wall()) + afterGapMs);
    }
    const reads = changes.flatMap((change) =>
      change.type === 'put' ? readsOfReport(change.key, new TextDecoder().decode(change.value)) : [],
    );
    const ofDeleted = reads.filter(({ place }) => deletions.around(place).length > 0);
    for (const { usage, place } of await withoutDenied(this.readership, ofDeleted)) {
      for (const { object, row } of deletions.around(place)) {
        if (row.suspended === undefined) await this.steps.suspend(object, usage, revision);
      }
    }
    return revision;
  }
}
