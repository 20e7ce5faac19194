import { type Leadership } from '@conclave/client';
import { CronOnce, OnDeposed, OnElected, ScheduledAt, WithLock } from '@conclave/client/nest';
import { Controller, Injectable, Module, Param, Post } from '@nestjs/common';
import { Cron } from '@nestjs/schedule';
import { setTimeout as delay } from 'node:timers/promises';
import { record } from './record.js';
import { jobPeriodMs, leaseTtl } from './timing.js';

const schedule = `*/${jobPeriodMs / 1_000} * * * * *`;
/** Work takes time, so that stops interrupt it and overlaps appear in the rows. */
const workMs = 200;

@Controller('payments')
class PaymentsController {
  @Post(':id')
  @WithLock('ledger', { ttl: leaseTtl })
  async pay(@Param('id') id: string): Promise<void> {
    await record('locked', `/payments/${id}`);
    await delay(workMs);
    await record('unlocking', `/payments/${id}`);
  }
}

@Injectable()
class Indexer {
  private term = '';

  @OnElected('indexer')
  async start({ term }: Leadership): Promise<void> {
    this.term = String(term);
    await record('elected', this.term);
  }

  @OnDeposed('indexer')
  async stop(): Promise<void> {
    await delay(workMs);
    await record('deposed', this.term);
  }
}

@Injectable()
class Billing {
  @CronOnce(schedule, { name: 'billing', timeZone: 'UTC' })
  async bill(@ScheduledAt() at?: Date): Promise<void> {
    await record('run-began', String(at!.getTime()));
    await delay(workMs);
    await record('run-ended', String(at!.getTime()));
  }

  /** Distinguishes a time that Conclave missed from one at which the process got no CPU. */
  @Cron(schedule)
  tick(): Promise<void> {
    return record('tick');
  }
}

@Module({ controllers: [PaymentsController], providers: [Indexer, Billing] })
export class WorkModule {}
