import { InjectQueue, Processor, WorkerHost } from '@nestjs/bullmq';
import { DelayedError, type Job, type Queue, WaitingChildrenError, Worker } from 'bullmq';
import { fromEvent, merge, take } from 'rxjs';
import { record } from '../journal.js';

@Processor('mail', { limiter: { max: 1_000, duration: 1 } })
export class MailProcessor extends WorkerHost {
  private readonly seen = new Set<string>();

  constructor(@InjectQueue('mail') private readonly queue: Queue) {
    super();
  }

  async process(job: Job, token = ''): Promise<void> {
    if (this.seen.has(job.name)) return;
    this.seen.add(job.name);
    if (job.name === 'delayed') {
      await job.moveToDelayed(Date.now(), token);
      throw new DelayedError();
    }
    if (job.name === 'limited') {
      await this.worker.rateLimit(1);
      throw Worker.RateLimitError();
    }
    if (job.name === 'parent') {
      const parent = { id: job.id!, queue: job.queueQualifiedName };
      await this.queue.add('child', {}, { parent, failParentOnFailure: true });
      await job.moveToWaitingChildren(token);
      throw new WaitingChildrenError();
    }
    throw new Error('sender not verified');
  }

  /** Three attempts succeed and two fail. The parent fails because of its child, without another attempt. */
  async runJobs(): Promise<void> {
    const results = merge(
      ...['completed', 'failed'].map((event) =>
        fromEvent(this.worker, event, (job: Job) => `${job.name} ${event}`),
      ),
    );
    const finished = results.pipe(take(6)).forEach((text) => record('finished', text));
    for (const name of ['delayed', 'limited', 'retried', 'parent'])
      await this.queue.add(name, {}, { attempts: 2 });
    await finished;
  }
}
