import 'reflect-metadata';
import { configCenterLoader, ConclaveHealthIndicator, ConclaveModule } from '@conclave/client/nest';
import { type INestApplicationContext } from '@nestjs/common';
import { NestFactory } from '@nestjs/core';
import { expecting, type WaitWorld } from './wait-world.js';

const connection = ({ endpoint }: WaitWorld) => {
  return {
    endpoints: [endpoint],
    app: 'shop',
    env: 'dev',
    cache: false,
    retry: { base: 50, max: 200 },
  } as const;
};

function started(world: WaitWorld): Promise<INestApplicationContext> {
  const start = { mode: 'require-live', timeout: '60s' } as const;
  const module = ConclaveModule.forRoot({ ...connection(world), start });
  return NestFactory.createApplicationContext(module, { logger: false, abortOnError: false });
}

/** The application needs the store to start. It is closed after the start. */
export async function applicationStart(world: WaitWorld): Promise<void> {
  await (await started(world)).close();
}

export async function healthIndicator(world: WaitWorld): Promise<void> {
  const application = await started(world);
  await world.away();
  await application.get(ConclaveHealthIndicator).isHealthy('store', { timeout: '60s' });
  await application.close();
}

/** The namespace does not exist. Only the store can tell that, so the loader must wait for it. */
export async function configurationLoader(world: WaitWorld): Promise<void> {
  const load = configCenterLoader({
    ...connection(world),
    start: { timeout: '60s' },
    namespaces: ['absent'],
  });
  await load().catch(expecting('config-unavailable'));
}
