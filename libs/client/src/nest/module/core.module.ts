import { Global, Module } from '@nestjs/common';
import { LazyModuleLoader, ModuleRef, ModulesContainer } from '@nestjs/core';
import { ConclaveHealthIndicator } from '../health/health-indicator.js';
import { ConclaveMetrics } from '../metrics/conclave-metrics.js';
import { ApplicationHooks } from './application-hooks.js';
import { Connections } from './connections.js';
import { requireNestSteps } from './nest-steps.js';
import { oncePerApplication } from './once-per-application.js';
import { requireContainerParts } from './registrations.js';

/** Provides the parts that exist once per application, however many connections it has. */
@Global()
@Module({
  providers: [
    {
      provide: Connections,
      inject: [ModulesContainer],
      useFactory: oncePerApplication((modules: ModulesContainer) => {
        requireContainerParts(modules);
        requireNestSteps();
        return new Connections();
      }),
    },
    {
      provide: ApplicationHooks,
      inject: [ModulesContainer, Connections, ConclaveMetrics, ModuleRef, LazyModuleLoader],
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
