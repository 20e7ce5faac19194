import { Injectable } from '@nestjs/common';
import { ScheduleModule } from '@nestjs/schedule';
import { expect, it, onTestFinished } from 'vitest';
import { outcomeOf } from '../../testing/outcome.js';
import { WithLock } from '../locks/with-lock.js';
import { NestWorld } from '../methods/testing/nest-world.js';
import { LeaderCron } from '../schedules/leader-cron.js';
import { LeaderOnly } from './leader-only.js';
import { OnDeposed, OnElected } from './role-events.js';

const decorators = ['@OnElected', '@OnDeposed', '@LeaderOnly', '@LeaderCron', '@WithLock'] as const;
let work: Partial<Record<(typeof decorators)[number], Promise<void>>>;

@Injectable()
class Worker {
  @OnElected('billing')
  async elected(): Promise<void> {
    await work['@OnElected'];
  }

  @OnDeposed('billing')
  async deposed(): Promise<void> {
    await work['@OnDeposed'];
  }

  @LeaderOnly('billing', { onFollower: 'skip' })
  async lead(): Promise<void> {
    await work['@LeaderOnly'];
  }

  @LeaderCron('0 3 1 1 *', { election: 'billing' })
  async tick(): Promise<void> {
    await work['@LeaderCron'];
  }

  @WithLock('invoices')
  async locked(): Promise<void> {
    await work['@WithLock'];
  }
}

it.each(decorators)('revokes a lost session only after %s has settled', async (decorator) => {
  const world = new NestWorld();
  onTestFinished(() => world.closeAll());
  let finish = (): void => undefined;
  work = { [decorator]: new Promise<void>((resolve) => (finish = resolve)) };
  const worker = (await world.start({ imports: [ScheduleModule.forRoot()], providers: [Worker] })).get(
    Worker,
  );
  outcomeOf(Promise.all([worker.lead(), worker.tick(), worker.locked()]));
  await world.clock.settle();
  const { leaseId } = (await world.client().elections.election('billing').leader())!;
  world.store.partition();
  for (let round = 0; round < 4; round += 1) {
    await world.clock.advance(10_000);
    world.store.moveLeader();
  }
  world.store.heal();
  await world.clock.advance(10_000);
  expect(world.store.liveLeases).toContain(leaseId);
  finish();
  await world.clock.settle();
  expect(world.store.liveLeases).not.toContain(leaseId);
});
