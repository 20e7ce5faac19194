import { InvalidArgumentError } from '../../base/errors.js';
import { registerMethodCheck } from '../methods/method-checks.js';
import { setOnMethod } from '../methods/wrapped-method.js';
import { type Connections } from '../module/connections.js';
import { registerFeature } from '../module/explorer.js';
import { applicationOf } from '../shutdown/application.js';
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

/** True once `@CronOnce` or `@LeaderCron` has been applied to the method. */
export function hasJob(target: object, name: string | symbol): boolean {
  return Reflect.hasOwnMetadata(key, target, name);
}

registerMethodCheck(key, ({ title, isLazy }) => {
  if (isLazy)
    throw new InvalidArgumentError(
      `the job ${title} would never run, because Nest schedules nothing in a lazy module; move its class to a module that is imported at startup`,
    );
});

registerFeature<JobMetadata>({
  key,
  onlyStatic: '@LeaderCron and @CronOnce',
  bind: ({ instance, methodName, metadata, connections }) => {
    metadata.prepare?.(connections);
    applicationOf(connections).jobs.add({
      title: `${instance.constructor.name}.${methodName}`,
      ...metadata.timers?.(connections),
      name: metadata.name,
      run: () => (instance as Record<string, () => Promise<unknown>>)[methodName]!(),
      open: () => metadata.open(connections),
    });
  },
});
