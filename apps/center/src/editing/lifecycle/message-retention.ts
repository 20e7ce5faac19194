import { compare, type Entry, op } from '@conclave/client';
import { decodeMessage, floorOf } from '@conclave/client/internal';
import { scopeFolderPrefix, scopesRoot } from '@conclave/config-model';
import { Injectable, type OnModuleInit } from '@nestjs/common';
import { exhaustMap, startWith } from 'rxjs';
import { scopesWith } from '../../fleet/scheduled-jobs/schedule-scopes.js';
import { type Term } from '../../platform/jobs/job.js';
import { Jobs } from '../../platform/jobs/jobs.js';
import { CenterClock, StoreClient } from '../../platform/runtime/runtime.js';
import { every } from '../../platform/runtime/timing.js';
import { StoreWriter } from '../../platform/store/store-writer.js';
import { type StoredTopic, storedTopics } from './stored-topics.js';

const intervalMs = 30_000;
/** A scope waits this long for each key that its last pass left, so a large one costs no more per second. */
const pausePerKeyMs = 10;
const pauseMaxMs = 3_600_000;
const topicsAtOnce = 8;
/** Below etcd's default limit of 128 operations. */
const batchMax = 64;

/**
 * Deletes the expired messages of app scopes, because publishers do so only while they publish. It polls, because a
 * watch of the scopes would also receive every lock. Every write is conditional, so centers need no coordination.
 */
@Injectable()
export class MessageRetention implements OnModuleInit {
  /** The topic folders whose next pass is already scheduled. */
  private readonly scheduled = new Set<string>();

  constructor(
    private readonly client: StoreClient,
    private readonly clock: CenterClock,
    private readonly writer: StoreWriter,
    private readonly jobs: Jobs,
  ) {}

  onModuleInit(): void {
    this.jobs.add<string>({
      name: 'message-retention',
      trigger: () =>
        every(this.clock, intervalMs).pipe(
          startWith(undefined),
          exhaustMap(() => this.newFolders()),
        ),
      keyOf: (folder) => folder,
      run: (folder, term) => this.pass(folder, term),
    });
  }

  private async newFolders(): Promise<readonly string[]> {
    return (await scopesWith(this.client, 'topics', scopesRoot))
      .flatMap((scope) => (scope.kind === 'app' ? scopeFolderPrefix(scope, 'topics') : []))
      .filter((folder) => !this.scheduled.has(folder));
  }

  /** @returns the time until the next pass, if that is later than the next search (resolves). */
  private async pass(folder: string, { signal }: Term): Promise<number | void> {
    this.scheduled.add(folder);
    const waiting: StoredTopic[] = [];
    let left = 0;
    const pruneWaiting = async (): Promise<void> => {
      for (const deleted of await Promise.all(waiting.splice(0).map((topic) => this.prune(topic))))
        left -= deleted;
    };
    for await (const topic of storedTopics(this.client, folder)) {
      if (signal.aborted) return;
      left += topic.keys;
      if (topic.messages.length > 0 && waiting.push(topic) === topicsAtOnce) await pruneWaiting();
    }
    await pruneWaiting();
    if (left * pausePerKeyMs > intervalMs) return Math.min(left * pausePerKeyMs, pauseMaxMs);
    this.scheduled.delete(folder);
  }

  /**
   * Stops at the first message that is still kept, because a floor cannot describe a gap after it.
   *
   * @returns the number of deleted messages (resolves).
   */
  private async prune({ floorKey, messages }: StoredTopic): Promise<number> {
    messages.sort((a, b) => Number(a.modRevision - b.modRevision));
    let deleted = 0;
    // Usually the oldest message has not expired, so the batches start small.
    for (let at = 0, size = 1; at < messages.length; at += size, size = Math.min(8 * size, batchMax)) {
      const batch = messages.slice(at, at + size);
      const states = await Promise.all(batch.map((message) => this.stateOf(message)));
      const end = states.includes('kept') ? states.indexOf('kept') : batch.length;
      const expired = batch.slice(0, end).filter((_, index) => states[index] === 'expired');
      if (expired.length > 0 && !(await this.delete(floorKey, expired))) break;
      deleted += expired.length;
      if (end < batch.length) break;
    }
    return deleted;
  }

  private async stateOf({ keyBytes }: Entry): Promise<'kept' | 'expired' | 'no-message'> {
    const stored = await this.client.kv.get(keyBytes);
    const message = stored === null ? undefined : decodeMessage(stored.value);
    if (message === undefined) return 'no-message';
    return message.keepUntilMs > this.clock.wall() ? 'kept' : 'expired';
  }

  /** @returns false (resolves) when a publisher or another center came first. */
  private async delete(floorKey: string, expired: readonly Entry[]): Promise<boolean> {
    const floor = await this.client.kv.get(floorKey);
    const last = expired.at(-1)!.modRevision;
    const revision = await this.writer.commit(
      [
        compare.modRevision(floorKey).equals(floor?.modRevision ?? 0n),
        ...expired.map(({ keyBytes, modRevision }) => compare.modRevision(keyBytes).equals(modRevision)),
      ],
      [
        ...(floorOf(floor) < last ? [op.put(floorKey, String(last))] : []),
        ...expired.map(({ keyBytes }) => op.delete(keyBytes)),
      ],
    );
    return revision !== undefined;
  }
}
