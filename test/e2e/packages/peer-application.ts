// An application that depends on the behavior of @nestjs/config, @nestjs/schedule and @nestjs/terminus. It is compiled in
// each new application, and prints what it observes.
import {
  ConclaveHealthIndicator,
  ConclaveModule,
  CronOnce,
  LeaderCron,
  LeaderSignal,
  StopSignal,
  WithLock,
} from '@conclave/client/nest';
import { Injectable, Module } from '@nestjs/common';
import { ConfigModule, ConfigService } from '@nestjs/config';
import { NestFactory } from '@nestjs/core';
import { Cron, ScheduleModule } from '@nestjs/schedule';
import { HealthCheckService, TerminusModule } from '@nestjs/terminus';
import { once } from 'node:events';

const everySecond = '* * * * * *';
// The types of the early schedulers lack this option.
const waiting: object = { waitForCompletion: true };

async function workUntil(signal: AbortSignal | undefined, job: string): Promise<void> {
  process.stdout.write(`${job} runs\n`);
  if (signal?.aborted === false) await once(signal, 'abort');
  process.stdout.write(`${job} has stopped\n`);
}

@Injectable()
class Jobs {
  @LeaderCron(everySecond, { election: 'reports', waitForCompletion: true })
  async report(@LeaderSignal() signal?: AbortSignal): Promise<void> {
    await workUntil(signal, '@LeaderCron');
  }

  @CronOnce(everySecond, { name: 'purge', waitForCompletion: true })
  async purge(@StopSignal() signal?: AbortSignal): Promise<void> {
    await workUntil(signal, '@CronOnce');
  }

  @Cron(everySecond, waiting)
  @WithLock('mail', { onBusy: 'skip' })
  async mail(@StopSignal() signal?: AbortSignal): Promise<void> {
    await workUntil(signal, '@Cron');
  }
}

@Module({
  imports: [
    ConfigModule.forRoot({ envFilePath: ['.env.local', '.env'] }),
    ScheduleModule.forRoot(),
    TerminusModule,
    ConclaveModule.forRoot({ scope: 'app', liveVariables: ['PAGE_SIZE'] }),
  ],
  providers: [Jobs],
})
class AppModule {}

async function main(): Promise<void> {
  const app = await NestFactory.createApplicationContext(AppModule);
  app.enableShutdownHooks();
  const indicator = app.get(ConclaveHealthIndicator);
  const { status } = await app.get(HealthCheckService).check([() => indicator.isHealthy('conclave')]);
  process.stdout.write(`health is ${status}\n`);
  const config = app.get(ConfigService);
  const print = (): void => void process.stdout.write(`PAGE_SIZE is ${config.get<string>('PAGE_SIZE')}\n`);
  print();
  setInterval(print, 200).unref();
}

void main();
