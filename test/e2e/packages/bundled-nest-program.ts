/**
 * A Nest application that uses all optional packages of the SDK. It prints its results after its scheduled
 * job has run.
 */
import 'reflect-metadata';
import { type ConfigRef } from '@conclave/client';
import {
  ConclaveHealthIndicator,
  ConclaveModule,
  ConfigClass,
  ConfigKey,
  CronOnce,
  getConfigToken,
} from '@conclave/client/nest';
import { Injectable, Module } from '@nestjs/common';
import { ConfigModule, ConfigService } from '@nestjs/config';
import { NestFactory } from '@nestjs/core';
import { ScheduleModule } from '@nestjs/schedule';
import { TerminusModule } from '@nestjs/terminus';
import { IsInt } from 'class-validator';
import { register } from 'prom-client';

@ConfigClass({ namespace: 'billing' })
class BillingConfig {
  @ConfigKey('retry.max', { default: 3 }) @IsInt() retryMax!: number;
}

let hasRun: () => void;
const run = new Promise<void>((resolve) => (hasRun = resolve));

@Injectable()
class Jobs {
  @CronOnce('* * * * * *', { name: process.argv[3] ?? 'statements', timeZone: 'UTC' })
  async statements(): Promise<void> {
    await Promise.resolve(hasRun());
  }
}

@Module({
  imports: [
    ConfigModule.forRoot({ ignoreEnvFile: true, load: [() => ({ currency: 'EUR' })] }),
    ScheduleModule.forRoot(),
    TerminusModule,
    ConclaveModule.forRoot({
      endpoints: [process.argv[2] ?? '127.0.0.1:2379'],
      app: 'shop',
      env: 'dev',
      scope: 'app',
      cache: false,
      metrics: true,
    }),
    ConclaveModule.forFeature([BillingConfig]),
  ],
  providers: [Jobs],
})
class AppModule {}

async function main(): Promise<void> {
  const app = await NestFactory.createApplicationContext(AppModule, { logger: ['error', 'warn'] });
  await run;
  const config = app.get(ConfigService);
  const found = {
    retryMax: app.get<ConfigRef<BillingConfig>>(getConfigToken(BillingConfig)).value.retryMax,
    fromService: [config.get('retry.max'), config.get('currency')],
    health: (await app.get(ConclaveHealthIndicator).isHealthy('conclave'))['conclave']?.status as unknown,
    isMetered: (await register.metrics()).includes('conclave_connected{connection="default"} 1'),
  };
  await app.close();
  process.stdout.write(JSON.stringify(found));
}

void main();
