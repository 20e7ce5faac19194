import { ConfigModule } from '@nestjs/config';
import { Test } from '@nestjs/testing';
import { expect, it } from 'vitest';
import { fakeConclave } from '../../testing/index.js';
import { ConclaveModule, ConfigClass, ConfigKey } from '../index.js';

@ConfigClass({ namespace: 'billing' })
class Billing {
  @ConfigKey('retry.max') retryMax: number = 3;
}

it.each([false, true])(
  'declares unknown keys only if the application uses ConfigService (%s)',
  async (usesService) => {
    const conclave = fakeConclave();
    const clientFactory = () =>
      conclave.client({ config: { app: 'shop', env: 'dev', report: true, environment: {} } });
    const application = await Test.createTestingModule({
      imports: [
        ConclaveModule.forRoot({ endpoints: ['fake'], app: 'shop', env: 'dev', clientFactory }),
        ConclaveModule.forFeature([Billing]),
        ...(usesService ? [ConfigModule.forRoot({ ignoreEnvFile: true, validatePredefined: false })] : []),
      ],
    }).compile();
    await application.init();
    await conclave.advance('5s');
    const reader = conclave.client();
    const { entries } = await reader.kv.range('/conclave/instances/dev/shop/_declared/', { prefix: true });
    expect(entries.map(({ text }) => JSON.parse(text) as unknown)).toMatchObject([
      { namespaces: { 'shop/billing': { keys: [{ path: 'retry.max' }], isOpen: usesService } } },
    ]);
    await Promise.all([application.close(), reader.close()]);
  },
);
