import { type ScopeKind } from '@conclave/config-model';
import { type DynamicModule, Module } from '@nestjs/common';
import { addedNamespaces } from '../../nest/config-service/followed-namespaces.js';
import { ConclaveModule } from '../../nest/module/conclave.module.js';
import { Connections } from '../../nest/module/connections.js';
import { registrationProvider, type Replacement, standIn } from '../../nest/module/registrations.js';
import { defaultConnection } from '../../nest/module/tokens.js';
import { applicationOf } from '../../nest/shutdown/application.js';
import { closesWithDrain } from '../../nest/shutdown/shutdown-times.js';
import { type FakeConclave, fakeConclave } from '../fake-conclave.js';
import { warnOfStartupVariables } from '../startup-variables.js';
import { attachCronRunner, attachPublishListener, publishFor, TestConclave } from './test-conclave.js';
import { type TestValues } from '../test-documents.js';

export interface TestConclaveOptions {
  /** The initial configuration, keyed by namespace (or `app/namespace` for another app) and dotted path. */
  readonly config?: Readonly<Record<string, TestValues>>;
  /** The name of the app; default `test`. */
  readonly app?: string;
  /** The environment; default `dev`. */
  readonly env?: string;
  /** The scope of locks, elections, topics, services and schedules; default: that of the replaced connection, or `global`. */
  readonly scope?: ScopeKind;
  /** The name of the connection that is replaced; default `default`. */
  readonly name?: string;
  /** The store, if several applications of the test share one; default: a store of its own. */
  readonly fake?: FakeConclave;
}

/**
 * Replaces `ConclaveModule.forRoot` in tests, even inside an imported `AppModule`. Config classes, ConfigService, locks
 * and elections use an in-memory store, without a server.
 *
 * @example
 * ```ts
 * import assert from 'node:assert/strict';
 * import { ConfigModule, ConfigService } from '@nestjs/config';
 * import { configClass } from '@conclave/client';
 * import { ConclaveModule } from '@conclave/client/nest';
 * import { TestConclave, TestConclaveModule } from '@conclave/client/testing/nest';
 * import { Test } from '@nestjs/testing';
 * import { z } from 'zod';
 *
 * const Billing = configClass({ name: 'Billing', namespace: 'billing', schema: z.object({ retries: z.number() }) });
 * const module = await Test.createTestingModule({
 *   imports: [
 *     TestConclaveModule.with({ config: { billing: { retries: 5 } } }),
 *     ConclaveModule.forFeature([Billing]),
 *     ConfigModule.forRoot(),
 *   ],
 * }).compile();
 * await module.init();
 *
 * await module.get(TestConclave).publish('billing', { retries: 7 });
 * assert.equal(module.get(ConfigService).get('retries'), 7);
 * await module.close();
 * ```
 */
@Module({})
export class TestConclaveModule {
  static with(options: TestConclaveOptions = {}): DynamicModule {
    const {
      config = {},
      app = 'test',
      env = 'dev',
      name = defaultConnection,
      fake = fakeConclave(),
    } = options;
    const control = new TestConclave(fake, app, env);
    let base: 'empty' | 'last-release' = 'empty';
    const replacement: Replacement = async (own) => {
      if (Object.keys(config).length > 0) await publishFor(control, config, base);
      // A loader that starts later must not undo what the test has published.
      base = 'last-release';
      attachPublishListener(control, warnOfStartupVariables(own, { app, env }));
      const { migrateFrom: _migrateFrom, ...kept } = own;
      const scope = options.scope ?? own.scope ?? 'global';
      return {
        ...kept,
        ...fake.connection,
        app,
        env,
        scope,
        [addedNamespaces]: Object.keys(config),
        [closesWithDrain]: true,
        cache: false,
      };
    };
    const connection = ConclaveModule.forRootAsync({
      name,
      isGlobal: true,
      useFactory: () => ({ [standIn]: true, name }),
    });
    const provide = (connections: Connections): TestConclave => {
      attachCronRunner(control, (job) => applicationOf(connections).jobs.fire(job, () => fake.settle()));
      return control;
    };
    return {
      module: TestConclaveModule,
      global: true,
      imports: [connection],
      providers: [
        { provide: TestConclave, inject: [Connections], useFactory: provide },
        registrationProvider({ name, replacement }),
      ],
      exports: [TestConclave],
    };
  }
}
