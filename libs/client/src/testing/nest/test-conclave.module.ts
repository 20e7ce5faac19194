import { type ScopeKind } from '@conclave/config-model';
import { type DynamicModule, Module } from '@nestjs/common';
import { ConclaveModule } from '../../nest/module/conclave.module.js';
import { type FakeConclave, fakeConclave } from '../fake-conclave.js';
import { TestConclave } from './test-conclave.js';
import { type TestValues } from './test-documents.js';

export interface TestConclaveOptions {
  /**
   * The configuration at the start. The values are keyed by namespace (or `app/namespace` of another app) and
   * dotted path.
   */
  readonly config?: Readonly<Record<string, TestValues>>;
  /** The name of the app; default `test`. */
  readonly app?: string;
  /** The environment; default `dev`. */
  readonly env?: string;
  /** The scope of locks, elections, topics, services and schedules; default `global`. */
  readonly scope?: ScopeKind;
  /** The name of the connection that is replaced; default `default`. */
  readonly name?: string;
  /** The store, if several applications of the test share one; default: a store of its own. */
  readonly fake?: FakeConclave;
}

/**
 * Replaces `ConclaveModule.forRoot` in unit tests. Config classes, ConfigService, locks and elections work on
 * a store in memory, without a server.
 *
 * ```ts
 * const module = await Test.createTestingModule({
 *   imports: [TestConclaveModule.with({ config: { billing: { 'retry.max': 5 } } }), BillingModule],
 * }).compile();
 * await module.get(TestConclave).publish('billing', { 'retry.max': 7 });
 * ```
 */
@Module({})
export class TestConclaveModule {
  static with(options: TestConclaveOptions = {}): DynamicModule {
    const { config = {}, app = 'test', env = 'dev', scope = 'global', name, fake = fakeConclave() } = options;
    const control = new TestConclave(fake, app, env);
    const connection = ConclaveModule.forRootAsync({
      ...(name === undefined ? {} : { name }),
      isGlobal: true,
      useFactory: async () => {
        if (Object.keys(config).length > 0) await control.publishAll(config);
        return { ...fake.connection, app, env, scope, configService: { namespaces: Object.keys(config) } };
      },
    });
    return {
      module: TestConclaveModule,
      global: true,
      imports: [connection],
      providers: [{ provide: TestConclave, useValue: control }],
      exports: [TestConclave],
    };
  }
}
