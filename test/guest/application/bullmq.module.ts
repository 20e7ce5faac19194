import { BullModule, getQueueToken, InjectQueue, OnWorkerEvent, Processor, WorkerHost } from '@nestjs/bullmq';
import { type DynamicModule, Module, type Provider } from '@nestjs/common';
import { type Job, type Queue } from 'bullmq';
import { once } from 'node:events';
import { record } from './journal.js';
import { jobQueue, type JobQueue } from './job-queue.js';
import { reach, reached } from './milestones.js';
import { cleanups, ending, host, setup } from './setup.js';
import { Work, WorkModule } from './work.js';

@Processor('orders', { lockDuration: 180_000 })
class OrdersProcessor extends WorkerHost implements JobQueue {
  constructor(
    private readonly work: Work,
    @InjectQueue('orders') private readonly queue: Queue,
  ) {
    super();
    cleanups.push(() => this.disconnect());
  }

  async process({ name, attemptsMade }: Job): Promise<void> {
    if (name === 'last') {
      reach('last job received');
      await once(this.worker, 'closing');
    }
    await this.work.locked(`${name} job`, async () => {
      await this.work.query();
      if (name === 'retried' && attemptsMade === 0) throw new Error('the first attempt fails');
    });
  }

  @OnWorkerEvent('completed')
  onCompleted({ name }: Job): void {
    record('finished', `${name} job`);
    reach(`${name} job ended`);
  }

  @OnWorkerEvent('failed')
  onFailed({ name, attemptsMade, opts }: Job, error: Error): void {
    if (attemptsMade < (opts.attempts ?? 1)) return;
    record('failed', `${name} job: ${String(error)}`);
    reach(`${name} job ended`);
  }

  async runJobs(): Promise<void> {
    await this.queue.add('retried', {}, { attempts: 2 });
    await Promise.all([reached('backlog job ended'), reached('retried job ended')]);
  }

  /** The job takes its lock while BullModule waits for the worker to close. */
  async startLastJob(): Promise<void> {
    await this.queue.add('last', {});
    await reached('last job received');
  }

  private async disconnect(): Promise<void> {
    // The public getter throws if the start has failed before BullModule's hook.
    if (this['_worker']) {
      await this.worker.waitUntilReady();
      await this.worker.close();
    }
    await this.queue.close();
  }
}

/** The worker finds this job as soon as it starts. Whether it would finish before a failed start is a race. */
const backlog: Provider = {
  provide: 'backlog',
  inject: [getQueueToken('orders')],
  useFactory: async (queue: Queue) => {
    await queue.waitUntilReady();
    if (ending.stop) await queue.add('backlog', {});
  },
};

@Module({
  imports: [BullModule.registerQueue({ name: 'orders' }), WorkModule],
  providers: [{ provide: jobQueue, useClass: OrdersProcessor }, backlog],
})
class QueueModule {}

export const imports: DynamicModule[] = [
  BullModule.forRoot({ connection: { host, port: setup.redisPort }, prefix: setup.id }),
  { module: QueueModule },
];
