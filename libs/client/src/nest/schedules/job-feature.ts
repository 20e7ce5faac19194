import { setOnMethod } from '../methods/wrapped-method.js';
import { type Connections } from '../module/connections.js';
import { registerFeature } from '../module/explorer.js';
import { applicationOf } from '../shutdown/application.js';
import { isSchedulable } from './cron-options.js';
import { type RecordedJob } from './recorded-job.js';
import { type JobTimers } from './scheduled-jobs.js';

interface JobMetadata {
  /** The name of its record. */
  readonly name: string;
  /** Throws to fail the start. */
  readonly prepare?: (connections: Connections) => void;
  readonly open: (connections: Connections) => RecordedJob;
  readonly timers?: (connections: Connections) => JobTimers;
}

const key = Symbol.for('@conclave/client/nest/jobs');

/** Makes the start of the application check that the method will be run by @nestjs/schedule, and open its record. */
export function addJob(method: object, metadata: JobMetadata): void {
  setOnMethod(key, metadata, method);
}

registerFeature<JobMetadata>({
  key,
  onlyStatic: '@LeaderCron and @CronOnce',
  bind: ({ instance, methodName, metadata, connections }) => {
    metadata.prepare?.(connections);
    applicationOf(connections).jobs.add({
      title: `${instance.constructor.name}.${methodName}`,
      ...metadata.timers?.(connections),
      name: metadata.name,
      isSchedulable: isSchedulable(instance, methodName),
      run: () => (instance as Record<string, () => Promise<unknown>>)[methodName]!(),
      open: () => metadata.open(connections),
    });
  },
});
