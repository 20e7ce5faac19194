// Prints the kind and the scheduled time of each run. The argument is the store's endpoint.
import { ConclaveModule, CronOnce, LeaderCron, ScheduledAt } from '@conclave/client/nest';
import { Injectable, Module } from '@nestjs/common';
import { NestFactory } from '@nestjs/core';
import { ScheduleModule } from '@nestjs/schedule';

@Injectable()
class Jobs {
  @CronOnce('*/2 * * * * *', { name: 'once', timeZone: 'UTC' })
  once(@ScheduledAt() at?: Date): Promise<void> {
    return print('once', at);
  }

  @LeaderCron('*/2 * * * * *', { election: 'jobs', name: 'leader', timeZone: 'UTC' })
  leader(@ScheduledAt() at?: Date): Promise<void> {
    return print('leader', at);
  }
}

function print(kind: string, at?: Date): Promise<void> {
  return new Promise((resolve) => process.stdout.write(`ran ${kind} ${at?.getTime()}\n`, () => resolve()));
}

@Module({
  imports: [ScheduleModule.forRoot(), ConclaveModule.forRoot({ endpoints: process.argv.slice(2) })],
  providers: [Jobs],
})
class ScheduledApp {}

await NestFactory.createApplicationContext(ScheduledApp);
