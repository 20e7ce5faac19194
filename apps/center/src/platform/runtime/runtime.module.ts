import { readFile } from 'node:fs/promises';
import { type DynamicModule, Module } from '@nestjs/common';
import { ConfigModule, registerAs } from '@nestjs/config';
import { Jobs } from '../jobs/jobs.js';
import { OutgoingRequests } from '../outgoing/outgoing-requests.js';
import { StoreWriter } from '../store/store-writer.js';
import { type CenterOptions, centerOptionsNamespace } from './center-options.js';
import { CenterRandom } from './random.js';
import {
  CenterClock,
  type CenterRuntime,
  DefectLog,
  KeyringReader,
  Member,
  ProviderNetwork,
  StoreClient,
} from './runtime.js';

/** Provides the options, the I/O, the writer and the job runner to every feature. */
@Module({})
export class RuntimeModule {
  static forRoot(runtime: CenterRuntime, options: CenterOptions): DynamicModule {
    const outgoing = new OutgoingRequests(options.proxy);
    const providers = [
      { provide: StoreClient, useValue: runtime.client },
      { provide: CenterClock, useValue: runtime.clock },
      { provide: CenterRandom, useValue: runtime.random },
      { provide: DefectLog, useValue: runtime.defects },
      { provide: Member, useValue: runtime.member },
      { provide: OutgoingRequests, useValue: outgoing },
      { provide: ProviderNetwork, useValue: runtime.providers ?? outgoing },
      { provide: KeyringReader, useValue: runtime.keyringReader ?? { readFile } },
      {
        provide: StoreWriter,
        useValue: new StoreWriter(runtime.client, () => runtime.clock.wall(), runtime.random),
      },
      Jobs,
    ];
    // The command line has already merged flags and variables, so a stray .env file must not change them.
    const config = ConfigModule.forRoot({
      isGlobal: true,
      ignoreEnvFile: true,
      validatePredefined: false,
      skipProcessEnv: true,
      load: [registerAs(centerOptionsNamespace, () => ({ ...options }))],
    });
    return { module: RuntimeModule, global: true, imports: [config], providers, exports: providers };
  }
}
