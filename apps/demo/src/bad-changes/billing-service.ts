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
import { Injectable, Module, type OnApplicationBootstrap } from '@nestjs/common';
import { NestFactory } from '@nestjs/core';
import { IsInt, Min } from 'class-validator';
import { type Report } from '../report.js';

/** How long the payment provider takes. No validator knows this. */
const providerLatencyMs = 50;

@ConfigClass({ namespace: 'billing' })
class BillingConfig {
  @ConfigKey('retry.max') @IsInt() retryMax: number = 3;
  @ConfigKey('timeout') @IsInt() @Min(1) timeoutMs: number = 500;
}

@Injectable()
class Billing implements OnApplicationBootstrap {
  constructor(@InjectConfig(BillingConfig) private readonly config: ConfigRef<BillingConfig>) {}

  onApplicationBootstrap(): void {
    this.config
      .select((value) => value)
      .subscribe(({ retryMax, timeoutMs }) => {
        const values = { 'retry.max': String(retryMax), timeout: String(timeoutMs) };
        process.send?.({ kind: 'config', release: '', values } satisfies Report);
      });
  }

  @RolloutHealthCheck()
  canPay(): { readonly healthy: boolean; readonly reason: string } {
    return { healthy: this.config.value.timeoutMs >= providerLatencyMs, reason: 'payments time out' };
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
  providers: [Billing],
})
class BillingModule {}

const application = await NestFactory.createApplicationContext(BillingModule, { logger: ['error'] });
process.on('message', () => void application.close().then(() => process.exit(0)));
process.on('disconnect', () => process.exit(1));
