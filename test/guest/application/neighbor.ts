import { integration } from '#integration';
import { type INestApplicationContext, Module } from '@nestjs/common';
import { NestFactory } from '@nestjs/core';
import { migrationFactory, Migrator } from './factories.js';
import { shape } from './setup.js';

/** Starts a second application, which has a provider class of the first and a client of its own. */
export function startNeighbor(): Promise<INestApplicationContext> {
  @Module({
    imports: integration.neighborImports(),
    providers: [Migrator, ...(shape.factoryCalls ? [migrationFactory('neighbor')] : [])],
  })
  class NeighborModule {}

  return NestFactory.createApplicationContext(NeighborModule, { logger: ['error', 'warn'] });
}

export async function finishNeighbor(app: INestApplicationContext): Promise<void> {
  const migrator = await app.resolve(Migrator);
  await migrator.migrate('neighbor');
  await app.close();
}
