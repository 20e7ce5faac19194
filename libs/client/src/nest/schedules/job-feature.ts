import { registerFeature } from '../module/explorer.js';
import { applicationOf } from '../shutdown/application.js';

const key = Symbol.for('@conclave/client/nest/jobs');

/** Makes the start of the application check that the method will be run by @nestjs/schedule. */
export function addJob(method: object, name: string | undefined): void {
  Reflect.defineMetadata(key, { name }, method);
}

registerFeature<{ readonly name?: string }>({
  key,
  onlyStatic: '@LeaderCron and @CronOnce',
  bind: ({ instance, methodName, metadata, connections }) => {
    const run = (): Promise<unknown> => (instance as Record<string, () => Promise<unknown>>)[methodName]!();
    applicationOf(connections).jobs.add({
      title: `${instance.constructor.name}.${methodName}`,
      name: metadata.name,
      run,
    });
  },
});
