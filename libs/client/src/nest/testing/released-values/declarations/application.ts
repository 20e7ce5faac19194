import { inspect } from 'node:util';
import { type INestApplicationContext } from '@nestjs/common';
import { ConfigModule, ConfigService, registerAs } from '@nestjs/config';
import { Test } from '@nestjs/testing';
import { type FakeCenter } from '../../../../config/testing/fake-center.js';
import { type ConclaveClient, type ConfigRef } from '../../../../index.js';
import { ConclaveModule, getConfigToken } from '../../../index.js';
import { connectedTo } from '../../connected-to.js';
import { limitsClass, namespace, settingsClass, valueOf } from './classes.js';
import { type Declarations, secretText } from './scenario.js';

export const plainKey = 'flag';
export const ownValues = { own: 1 };

const registered = registerAs('app', () => ({ ...ownValues }));

/** One process of a Nest application with every kind of reader. It uses only the public API. */
export class Application {
  /** What `value$` has emitted for the plain key. */
  readonly emitted: string[] = [];
  private readonly Settings: ReturnType<typeof settingsClass>;
  private readonly Limits: ReturnType<typeof limitsClass>;
  private client: ConclaveClient | undefined;
  private nest: INestApplicationContext | undefined;

  constructor(
    private readonly center: FakeCenter,
    private readonly declarations: Declarations,
  ) {
    this.Settings = settingsClass(declarations);
    this.Limits = limitsClass(declarations);
  }

  async start(): Promise<void> {
    const clientFactory: ReturnType<typeof connectedTo>['clientFactory'] = (options) => {
      this.client = this.center.client(options);
      this.client.config
        .value$(plainKey, { default: 'default' })
        .subscribe((text) => this.emitted.push(text));
      return this.client;
    };
    const imports = [
      ConfigModule.forRoot({ isGlobal: true, ignoreEnvFile: true, load: [registered] }),
      ConclaveModule.forRoot(connectedTo(this.center, { clientFactory })),
      ConclaveModule.forFeature([this.Settings, this.Limits]),
    ];
    const providers = [
      { provide: 'copy', inject: [registered.KEY], useFactory: (object: object) => ({ ...object }) },
    ];
    const ignore = (): void => undefined;
    const logger = { log: ignore, error: ignore, warn: ignore };
    this.nest = await Test.createTestingModule({ imports, providers }).setLogger(logger).compile();
    await this.nest.init();
  }

  readers(): Record<string, unknown> {
    const nest = this.nest as INestApplicationContext;
    const { value } = nest.get<ConfigRef<Record<string, unknown>>>(getConfigToken(this.Settings));
    const { limit } = nest.get<ConfigRef<{ readonly limit: unknown }>>(getConfigToken(this.Limits)).value;
    const values = this.declarations.properties.map((each) => [each.name, valueOf(value, each)] as const);
    return {
      classes: { ...Object.fromEntries(values), limit },
      isSecretPrinted: (inspect(value, { depth: null }) + JSON.stringify(value)).includes(secretText),
      ConfigService: nest.get<ConfigService>(ConfigService).get('app'),
      'current()': this.client?.config.current(namespace)?.tree['app'] ?? {},
      registerAs: nest.get('copy'),
    };
  }

  async close(): Promise<void> {
    await this.nest?.close();
    await this.client?.close();
  }
}
