import {
  type BeforeApplicationShutdown,
  Inject,
  Injectable,
  type OnApplicationBootstrap,
  type OnApplicationShutdown,
  type OnModuleDestroy,
} from '@nestjs/common';
import { ModuleRef } from '@nestjs/core';
import { Connections } from '../module/connections.js';
import { type Application, applicationOf } from './application.js';

/**
 * Starts and ends the work of an application under locks and leaderships, in the order of Nest's hooks. The
 * work ends while the servers still answer. Leaders resign after the servers are closed. This needs
 * `app.close()` or `app.enableShutdownHooks()`.
 */
@Injectable()
export class ApplicationHooks
  implements OnApplicationBootstrap, OnModuleDestroy, BeforeApplicationShutdown, OnApplicationShutdown
{
  constructor(
    @Inject(Connections) private readonly connections: Connections,
    @Inject(ModuleRef) moduleRef: ModuleRef,
  ) {
    this.application.jobs.useModules(moduleRef);
  }

  onApplicationBootstrap(): void {
    this.application.start();
  }

  onModuleDestroy(): void {
    this.application.stopScheduling();
  }

  beforeApplicationShutdown(): Promise<void> {
    return this.application.drain();
  }

  onApplicationShutdown(): Promise<void> {
    return this.application.end();
  }

  private get application(): Application {
    return applicationOf(this.connections);
  }
}
