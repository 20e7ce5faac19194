import { Global, Inject, Module, type OnApplicationShutdown } from '@nestjs/common';
import { type ConclaveClient, createClient } from '@conclave/client';
import { configApp } from '../report.js';

/** The injection token of the worker's client. */
export const conclave = Symbol('conclave client');

/**
 * Provides one client for the whole worker. The client is closed last, so that an orderly shutdown releases
 * everything.
 */
@Global()
@Module({
  providers: [
    {
      provide: conclave,
      useFactory: (): ConclaveClient =>
        createClient({
          endpoints: [process.env['DEMO_ENDPOINT'] ?? 'http://127.0.0.1:2379'],
          // The stage observes the workers' locks with a client that has no app.
          scope: 'global',
          config: { app: configApp, env: 'dev', instanceId: process.env['DEMO_WORKER'], cache: false },
        }),
    },
  ],
  exports: [conclave],
})
export class ConclaveModule implements OnApplicationShutdown {
  constructor(@Inject(conclave) private readonly client: ConclaveClient) {}

  async onApplicationShutdown(): Promise<void> {
    await this.client.close({ drain: '2s' });
  }
}
