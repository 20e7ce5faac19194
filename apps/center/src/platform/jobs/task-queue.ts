import { type Timer } from '@conclave/client';
import { type CenterClock } from '../runtime/runtime.js';
import { requestProgress } from '../store/request-receipts.js';
import { isClosed } from '../store/store-errors.js';
import { type JobRecord } from './job-record.js';
import { type Job, type Term } from './job.js';

/** The tasks of one key. It exists while one of them runs or waits. */
interface Lane<Task> {
  /** The task to run next, without waiting. */
  due?: { readonly task: Task } | undefined;
  timer?: Timer | undefined;
  running?: Promise<void> | undefined;
}

/** Runs the tasks of one job during one term. Keys run concurrently, so a slow or failing task delays no other. */
export class TaskQueue<Task> {
  private readonly lanes = new Map<string, Lane<Task>>();

  constructor(
    private readonly job: Job<Task>,
    private readonly term: Term,
    private readonly record: JobRecord,
    private readonly clock: CenterClock,
  ) {
    term.signal.addEventListener('abort', () => this.stop(), { once: true });
  }

  /** Resolves when the task has run, even if it failed. */
  push(task: Task): Promise<void> {
    const [key, lane] = this.laneOf(task);
    lane.due = { task };
    // A request that causes a task must not count the task's writes as its own.
    return (lane.running ??= requestProgress.exit(() => this.drain(key, lane)));
  }

  pushAfter(ms: number, task: Task): void {
    if (this.term.signal.aborted) return;
    this.laneOf(task)[1].timer = this.clock.setTimer(ms, () => void this.push(task));
  }

  private laneOf(task: Task): readonly [string, Lane<Task>] {
    const key = this.job.keyOf?.(task) ?? '';
    const lane = this.lanes.get(key) ?? {};
    this.lanes.set(key, lane);
    lane.timer?.cancel();
    lane.timer = undefined;
    return [key, lane];
  }

  private async drain(key: string, lane: Lane<Task>): Promise<void> {
    // Lets `push` store this promise first.
    await Promise.resolve();
    while (lane.due !== undefined && !this.term.signal.aborted) {
      const { task } = lane.due;
      lane.due = undefined;
      const againMs = await this.perform(key, task);
      if (againMs === undefined || lane.due !== undefined) continue;
      if (againMs === 0) lane.due = { task };
      else this.pushAfter(againMs, task);
    }
    lane.running = undefined;
    if (lane.timer === undefined) this.lanes.delete(key);
  }

  private async perform(key: string, task: Task): Promise<number | undefined> {
    try {
      // An elected job does not wait, because no other center could do its work meanwhile.
      if (this.clock.confirm !== undefined && this.job.electedWhile$ === undefined)
        await this.clock.confirm();
      const againMs = await this.job.run?.(task, this.term);
      this.record.clear(key);
      this.record.succeeded();
      return typeof againMs === 'number' ? againMs : undefined;
    } catch (error) {
      return this.term.signal.aborted || isClosed(error) ? undefined : this.record.failed(key, error);
    }
  }

  private stop(): void {
    for (const [key, { timer }] of this.lanes) {
      timer?.cancel();
      this.record.clear(key);
    }
  }
}
