import { integration } from '#integration';
import { BullModule, InjectQueue, OnQueueCompleted, OnQueueFailed, Process, Processor } from '@nestjs/bull';
import { type DynamicModule, Module } from '@nestjs/common';
import { type Job, type Queue } from 'bull';
import { jobQueue, type JobQueue } from './job-queue.js';
import { record } from './journal.js';
import { reach, reached } from './milestones.js';
import { cleanups, host, setup } from './setup.js';
import { Work, WorkModule } from './work.js';

const { HeldLock, LockedJob } = integration;

type Mail = Job<{ readonly name: string }>;

@Processor('mail')
class MailProcessor implements JobQueue {
  constructor(
    private readonly work: Work,
    @InjectQueue('mail') private readonly queue: Queue,
  ) {
    // A queue has no events for the first poll of its workers, or for the beginning of its close.
    const getNextJob = queue.getNextJob.bind(queue);
    const close = queue.close.bind(queue);
    // Bull has an unhandled rejection if it is closed before it has connected, or while its workers start.
    cleanups.push(async () => {
      // Nest adds the listeners below when it starts the workers, which a failed start may not have reached.
      if (queue.listenerCount('completed') > 0) await reached('queue polled');
      await queue.client.ping();
      await close();
    });
    queue.getNextJob = () => {
      reach('queue polled');
      return getNextJob();
    };
    queue.close = () => {
      reach('queue closing');
      return close();
    };
  }

  /** Bull passes a callback to a handler that has two parameters, and then ignores its promise. */
  @Process()
  @LockedJob()
  async send(_job: Mail, @HeldLock() lock?: unknown): Promise<void> {
    integration.verifyHeldLock(lock);
    await this.work.query();
  }

  @Process('last')
  async sendLast(): Promise<void> {
    reach('last job received');
    await reached('queue closing');
    await this.work.perform('last job');
  }

  @OnQueueCompleted({ name: '__default__' })
  onCompleted({ data: { name } }: Mail): void {
    record('finished', `${name} job`);
    reach(`${name} job ended`);
  }

  @OnQueueFailed()
  onFailed({ data: { name } }: Mail, error: Error): void {
    record('failed', `${name} job: ${String(error)}`);
    reach(`${name} job ended`);
  }

  async runJobs(): Promise<void> {
    for (const name of ['first', 'second']) await this.queue.add({ name });
    await Promise.all([reached('first job ended'), reached('second job ended')]);
  }

  async startLastJob(): Promise<void> {
    await this.queue.add('last', { name: 'last' });
    await reached('last job received');
  }
}

@Module({
  imports: [BullModule.registerQueue({ name: 'mail' }), WorkModule],
  providers: [{ provide: jobQueue, useClass: MailProcessor }],
})
class MailModule {}

export const imports: DynamicModule[] = [
  BullModule.forRoot({ redis: { host, port: setup.redisPort }, prefix: setup.id }),
  { module: MailModule },
];
