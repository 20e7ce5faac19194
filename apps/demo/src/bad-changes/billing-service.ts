// One instance of the service that the bad changes are aimed at.
import 'reflect-metadata';
import { type ConfigRef } from '@conclave/client';
import {
  ConclaveModule,
  ConfigClass,
  ConfigKey,
  InjectConfig,
  RolloutHealthCheck,
} from '@conclave/client/nest';
import {
  BadGatewayException,
  Controller,
  Injectable,
  Module,
  type OnApplicationBootstrap,
  Post,
} from '@nestjs/common';
import { NestFactory } from '@nestjs/core';
import { FastifyAdapter } from '@nestjs/platform-fastify';
import { IsInt, IsString, Min } from 'class-validator';
import { type Report } from '../report.js';

/** How long the payment provider takes. No validator knows this. */
const providerLatencyMs = 50;

@ConfigClass({ namespace: 'billing' })
class BillingConfig {
  @ConfigKey('retry.max') @IsInt() retryMax: number = 3;
  @ConfigKey('timeout') @IsInt() @Min(1) timeoutMs: number = 500;
  @ConfigKey('provider.url') @IsString() providerUrl: string = '';
}

@Injectable()
class Billing implements OnApplicationBootstrap {
  constructor(@InjectConfig(BillingConfig) private readonly config: ConfigRef<BillingConfig>) {}

  onApplicationBootstrap(): void {
    this.config
      .select((value) => value)
      .subscribe(({ retryMax, timeoutMs, providerUrl }) => {
        const values = {
          'retry.max': String(retryMax),
          timeout: String(timeoutMs),
          'provider.url': providerUrl,
        };
        process.send?.({ kind: 'config', release: '', values } satisfies Report);
      });
  }

  @RolloutHealthCheck()
  canPay(): { readonly healthy: boolean; readonly reason: string } {
    return { healthy: this.config.value.timeoutMs >= providerLatencyMs, reason: 'payments time out' };
  }
}

@Controller('pay')
class PayController {
  constructor(@InjectConfig(BillingConfig) private readonly config: ConfigRef<BillingConfig>) {}

  @Post()
  async pay(): Promise<string> {
    const response = await fetch(`${this.config.value.providerUrl}/charges`, { method: 'POST' });
    const receipt = await response.text();
    if (!response.ok) throw new BadGatewayException();
    return receipt;
  }
}

@Module({
  imports: [
    ConclaveModule.forRoot({
      endpoints: [process.env['DEMO_ENDPOINT'] ?? ''],
      app: 'shop',
      env: 'dev',
      scope: 'app',
      instanceId: process.env['DEMO_WORKER'],
      cache: false,
    }),
    ConclaveModule.forFeature([BillingConfig]),
  ],
  controllers: [PayController],
  providers: [Billing],
})
class BillingModule {}

const application = await NestFactory.create(BillingModule, new FastifyAdapter(), { logger: ['error'] });
process.on('message', () => void application.close().then(() => process.exit(0)));
process.on('disconnect', () => process.exit(1));
await application.listen(0, '127.0.0.1');
process.send?.({ kind: 'ready', url: await application.getUrl() } satisfies Report);
