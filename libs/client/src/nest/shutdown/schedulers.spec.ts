import { type BeforeApplicationShutdown, Injectable, Module, type Type } from '@nestjs/common';
import { Cron, Interval, ScheduleModule } from '@nestjs/schedule';
import { type TestingModule } from '@nestjs/testing';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { pause } from '../../base/cancellation.js';
import { type LockHandle } from '../../concurrency/locks/mutex.js';
import { LeaderOnly } from '../leadership/leader-only.js';
import { WithLock } from '../locks/with-lock.js';
import { HeldLock, LeaderSignal, StopSignal } from '../methods/marked-parameters.js';
import { NestWorld } from '../methods/testing/nest-world.js';
import { CronOnce } from '../schedules/cron-once.js';
import { LeaderCron } from '../schedules/leader-cron.js';

const everyMinute = '* * * * *';
const waiting = { waitForCompletion: true };

let world: NestWorld;
let events: string[];
beforeEach(() => {
  vi.useFakeTimers({ toFake: ['Date', 'setTimeout', 'clearTimeout', 'setInterval', 'clearInterval'] });
  world = new NestWorld();
  vi.setSystemTime(world.clock.wall());
  events = [];
});
afterEach(async () => {
  await world.closeAll();
  vi.useRealTimers();
});

/** Moves the clocks of the SDK and of the scheduler together. */
async function passUntil(isDone: () => boolean, stepMs: number): Promise<number> {
  let passedMs = 0;
  for (; !isDone(); passedMs += stepMs) {
    expect(passedMs, events.join()).toBeLessThan(120_000);
    await world.clock.advance(stepMs);
    await vi.advanceTimersByTimeAsync(stepMs);
  }
  return passedMs;
}

/** Resolves to the time that it has taken. */
async function close(application: TestingModule): Promise<number> {
  let isClosed = false;
  void application.close().finally(() => (isClosed = true));
  return passUntil(() => isClosed, 100);
}

async function startJob(job: Type, ...imports: Type[]): Promise<TestingModule> {
  const application = await world.start({
    imports: [ScheduleModule.forRoot(), ...imports],
    providers: [job],
  });
  await passUntil(() => events.includes('job runs'), 1_000);
  return application;
}

async function work(name: string, signal: AbortSignal | undefined): Promise<void> {
  events.push(`${name} runs`);
  await new Promise((resolve) => signal?.addEventListener('abort', resolve));
  events.push(`${name} stops`);
}

@Injectable()
class LeaderJob {
  @LeaderCron(everyMinute, { election: 'jobs', ...waiting })
  run(@StopSignal() signal?: AbortSignal): Promise<void> {
    return work('job', signal);
  }
}

@Injectable()
class LeaderSignalJob {
  @LeaderCron(everyMinute, { election: 'jobs', ...waiting })
  run(@LeaderSignal() signal?: AbortSignal): Promise<void> {
    return work('job', signal);
  }
}

@Injectable()
class OnceJob {
  @CronOnce(everyMinute, { name: 'job', ...waiting })
  run(@StopSignal() signal?: AbortSignal): Promise<void> {
    return work('job', signal);
  }
}

@Injectable()
class LockedJob {
  @Cron(everyMinute, waiting)
  @WithLock('job')
  async run(@HeldLock() lock?: LockHandle, @StopSignal() signal?: AbortSignal): Promise<void> {
    await work('job', signal);
    if (lock?.isHeld() !== true) events.push('job has lost its lock');
  }
}

@Injectable()
class LeaderOnlyJob {
  @LeaderOnly('jobs')
  @Cron(everyMinute, waiting)
  run(@LeaderSignal() signal?: AbortSignal): Promise<void> {
    return work('job', signal);
  }
}

@Injectable()
class IntervalJob {
  @Interval(60_000)
  @WithLock('job')
  run(@StopSignal() signal?: AbortSignal): Promise<void> {
    return work('job', signal);
  }
}

/** Its hook waits as the grace period of Terminus does. */
@Injectable()
class Requests implements BeforeApplicationShutdown {
  @WithLock('request')
  handle(@StopSignal() signal?: AbortSignal): Promise<void> {
    return work('request', signal);
  }

  async beforeApplicationShutdown(): Promise<void> {
    await pause(world.clock, 5_000);
    events.push('grace period ends');
  }
}

@Module({ providers: [Requests] })
class RequestsModule {}

it.for([LeaderJob, LeaderSignalJob, OnceJob, LockedJob, LeaderOnlyJob, IntervalJob])(
  'stops a scheduled method before the beforeApplicationShutdown hooks, and other work after them: %o',
  async (job) => {
    const application = await startJob(job, RequestsModule);
    void application.get(Requests).handle();
    await world.clock.settle();
    expect(await close(application)).toBeLessThan(6_000);
    expect(events).toEqual(['job runs', 'request runs', 'job stops', 'grace period ends', 'request stops']);
  },
);

it('lets a shutdown hook finish the work of a scheduled method', async () => {
  @Injectable()
  class Outbox implements BeforeApplicationShutdown {
    @Interval(60_000)
    @WithLock('outbox')
    async flush(@StopSignal() signal?: AbortSignal): Promise<void> {
      await Promise.resolve(events.push(`flushes, aborted: ${signal?.aborted}`));
    }

    beforeApplicationShutdown(): Promise<void> {
      return this.flush();
    }
  }
  await close(await world.start({ imports: [ScheduleModule.forRoot()], providers: [Outbox] }));
  expect(events).toEqual(['flushes, aborted: false']);
});

it("stops a job that has begun during an earlier hook, at the scheduler's own hook", async () => {
  @Injectable()
  class LateJob implements BeforeApplicationShutdown {
    @Cron('* * * * * *', waiting)
    @WithLock('job')
    run(@StopSignal() signal?: AbortSignal): Promise<void> {
      return work('job', signal);
    }

    // Nest calls the hooks of the root module first.
    beforeApplicationShutdown(): Promise<void> {
      return pause(world.clock, 2_000);
    }
  }
  const application = await world.start({ imports: [ScheduleModule.forRoot()], providers: [LateJob] });
  expect(await close(application)).toBeLessThan(3_000);
  expect(events).toEqual(['job runs', 'job stops']);
});

it('begins the drain if the scheduler waits for a job whose inner call has the signal', async () => {
  @Injectable()
  class OuterJob {
    @Cron(everyMinute, waiting)
    run(): Promise<void> {
      return this.inner();
    }

    @WithLock('job')
    inner(@StopSignal() signal?: AbortSignal): Promise<void> {
      return work('job', signal);
    }
  }
  expect(await close(await startJob(OuterJob))).toBeLessThan(9_000);
  expect(events).toEqual(['job runs', 'job stops']);
});

it('ends the wait of a job for a busy lock, for which the scheduler waits', async () => {
  @Injectable()
  class BlockedJob {
    @Cron(everyMinute, waiting)
    async run(): Promise<void> {
      events.push('job runs');
      await this.inner().catch((error: Error) => events.push(error.name));
    }

    @WithLock('job')
    async inner(): Promise<void> {}
  }
  await world.client().locks.mutex('job').acquire();
  expect(await close(await startJob(BlockedJob))).toBeLessThan(17_000);
  expect(events).toEqual(['job runs', 'ClosedError']);
});

it("does not mistake a provider of the application for the scheduler's registry", async () => {
  @Injectable()
  class Admin {
    getCronJobs(): string[] {
      events.push('called');
      return [];
    }
  }
  await close(await world.start({ providers: [Admin] }));
  expect(events).toEqual([]);
});
