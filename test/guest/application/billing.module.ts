import { integration } from '#integration';
import { Injectable, Module } from '@nestjs/common';
import { ScheduleModule, SchedulerRegistry } from '@nestjs/schedule';
import { record } from './journal.js';
import { reach, reached } from './milestones.js';
import { cleanups } from './setup.js';
import { Work, WorkModule } from './work.js';

const { CronOnce, LeaderCron, LeaderOnly, OnDeposed, OnElected } = integration;

const everySecond = '* * * * * *';

/** The application's election and its cron jobs. */
@Injectable()
export class Billing {
  /** The jobs that work at their next tick. The number of other ticks depends on timing. */
  private readonly awaited = new Set<string>();

  constructor(
    private readonly work: Work,
    registry: SchedulerRegistry,
  ) {
    cleanups.push(() => registry.getCronJobs().forEach((job) => void job.stop()));
  }

  @OnElected()
  onElected(): void {
    reach('elected');
  }

  @OnDeposed()
  onDeposed(reason: string): void {
    record('deposed', reason);
  }

  @LeaderOnly()
  async settle(): Promise<void> {
    await this.work.perform('leader method');
  }

  @CronOnce(everySecond)
  async cleanUp(): Promise<void> {
    await this.tick('cleanup');
  }

  @LeaderCron(everySecond)
  async sendInvoices(): Promise<void> {
    await this.tick('invoice');
  }

  async runJobs(): Promise<void> {
    await integration.elected();
    await this.settle();
    this.awaited.add('cleanup').add('invoice');
    await Promise.all([reached('cleanup job ended'), reached('invoice job ended')]);
  }

  private async tick(name: string): Promise<void> {
    if (!this.awaited.delete(name)) return;
    await this.work.perform(`${name} job`);
    reach(`${name} job ended`);
  }
}

@Module({ imports: [ScheduleModule.forRoot(), WorkModule], providers: [Billing] })
export class BillingModule {}
