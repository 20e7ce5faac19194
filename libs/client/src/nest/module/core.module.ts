import { Global, Module } from '@nestjs/common';
import { ModuleRef, ModulesContainer } from '@nestjs/core';
import { ConclaveHealthIndicator } from '../health/health-indicator.js';
import { ConclaveMetrics } from '../metrics/conclave-metrics.js';
import { ApplicationHooks } from './application-hooks.js';
import { Connections } from './connections.js';
import { oncePerApplication } from './once-per-application.js';

/** Provides the parts that exist once per application, however many connections it has. */
@Global()
@Module({
  providers: [
    {
      provide: Connections,
      inject: [ModulesContainer],
      useFactory: oncePerApplication(() => new Connections()),
    },
    {
      provide: ApplicationHooks,
      inject: [ModulesContainer, Connections, ConclaveMetrics, ModuleRef],
      useFactory: oncePerApplication(
        (...parts: ConstructorParameters<typeof ApplicationHooks>) => new ApplicationHooks(...parts),
      ),
    },
    ConclaveHealthIndicator,
    ConclaveMetrics,
  ],
  exports: [Connections, ConclaveHealthIndicator, ConclaveMetrics],
})
export class ConclaveCoreModule {}
