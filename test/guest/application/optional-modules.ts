import { type DynamicModule } from '@nestjs/common';
import { shape } from './setup.js';

/** Loading a package is most of an application's run time, so each one is loaded only if the shape has it. */
async function moduleOf(file: Promise<{ readonly imports: DynamicModule[] }>): Promise<DynamicModule> {
  return { module: class OptionalModule {}, imports: (await file).imports };
}

export const optionalImports: Promise<DynamicModule>[] = [
  shape.monitoring === 'sentry' && import('./monitoring/sentry.module.js'),
  shape.requestContext && import('./request-context.module.js'),
  shape.queue === 'bullmq' && import('./bullmq.module.js'),
  shape.queue === 'bull' && import('./bull.module.js'),
]
  .filter((file) => file !== false)
  .map(moduleOf);
