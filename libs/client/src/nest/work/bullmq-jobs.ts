import { type WorkRecorder } from '../../base/request-source.js';

/** The provider of @nestjs/bullmq that creates a worker for each `@Processor`. */
export interface BullExplorer {
  handleProcessor: (...args: unknown[]) => unknown;
}

interface Worker {
  readonly name: string;
  /** A test can replace the worker's class with one that lacks it. */
  callProcessJob?: (job: object, ...args: unknown[]) => unknown;
  prependListener(event: 'completed' | 'failed', listener: (job: object) => void): unknown;
}

/** Counts each attempt of a job. BullMQ emits no result for one that is delayed, is rate-limited or waits for children. */
export function countJobs(explorer: BullExplorer, record: WorkRecorder['record']): void {
  const { handleProcessor } = explorer;
  explorer.handleProcessor = (...args): unknown => {
    const result = handleProcessor.apply(explorer, args);
    const worker = (args[0] as { readonly _worker?: Worker } | undefined)?._worker;
    if (worker !== undefined) observe(worker, record);
    return result;
  };
}

function observe(worker: Worker, record: WorkRecorder['record']): void {
  const { callProcessJob } = worker;
  if (callProcessJob === undefined) return;
  // A worker also fails jobs without running them, such as those that have stalled on another instance.
  const started = new WeakSet<object>();
  worker.callProcessJob = (job, ...args): unknown => {
    started.add(job);
    return callProcessJob.call(worker, job, ...args);
  };
  for (const event of ['completed', 'failed'] as const)
    worker.prependListener(event, (job) => {
      if (started.delete(job)) record('job', worker.name, event === 'failed');
    });
}
