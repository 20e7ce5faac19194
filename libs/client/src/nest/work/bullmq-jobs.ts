import { checkPrivateParts, missingMembers } from '../../base/private-parts.js';
import { type WorkRecorder } from '../../base/request-source.js';

/** The provider of @nestjs/bullmq that creates a worker for each `@Processor`. */
export interface BullExplorer {
  handleProcessor: (...args: unknown[]) => unknown;
}

export const jobsNotCounted = 'BullMQ jobs are not counted';

interface Worker {
  readonly name: string;
  callProcessJob: (job: object, ...args: unknown[]) => unknown;
  prependListener(event: 'completed' | 'failed', listener: (job: object) => void): unknown;
}

/** Counts each attempt of a job. BullMQ emits no result for one that is delayed, is rate-limited or waits for children. */
export function countJobs(explorer: BullExplorer, record: WorkRecorder['record']): void {
  const { handleProcessor } = explorer;
  explorer.handleProcessor = (...args): unknown => {
    const result = handleProcessor.apply(explorer, args);
    const [processor] = args;
    if (checkPrivateParts('@nestjs/bullmq', missingMembers(processor, 'worker'), jobsNotCounted))
      observe((processor as { readonly worker: Worker }).worker, record);
    return result;
  };
}

function observe(worker: Worker, record: WorkRecorder['record']): void {
  if (!checkPrivateParts('bullmq', missingMembers(worker, 'callProcessJob'), jobsNotCounted)) return;
  const { callProcessJob } = worker;
  // A worker also fails jobs without running them, such as those that have stalled on another instance.
  const started = new WeakSet<object>();
  worker.callProcessJob = (job, ...args): unknown => {
    started.add(job);
    return callProcessJob.call(worker, job, ...args);
  };
  for (const event of ['completed', 'failed'] as const)
    worker.prependListener(event, (job) => {
      if (started.delete(job)) record('job', worker.name, event === 'failed' ? event : 'succeeded');
    });
}
