import { integration } from '#integration';
import { Module } from '@nestjs/common';
import { NestFactory } from '@nestjs/core';
import { migrationFactory, Migrator } from './factories.js';
import { shape } from './setup.js';

/** Runs a second application, which has a provider class of the first and a client of its own. */
export async function runNeighbor(): Promise<void> {
  @Module({
    imports: integration.neighborImports(),
    providers: [Migrator, ...(shape.factoryCalls ? [migrationFactory('neighbor')] : [])],
  })
  class NeighborModule {}

  const app = await NestFactory.createApplicationContext(NeighborModule, { logger: ['error', 'warn'] });
  const migrator = await app.resolve(Migrator);
  await migrator.migrate('neighbor');
  await app.close();
}
