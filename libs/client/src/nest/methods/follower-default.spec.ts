import { Controller, Injectable, Module, Post, Scope, type Type } from '@nestjs/common';
import { LazyModuleLoader } from '@nestjs/core';
import { FastifyAdapter, type NestFastifyApplication } from '@nestjs/platform-fastify';
import { Cron, Interval, ScheduleModule, Timeout } from '@nestjs/schedule';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { type Leadership } from '../../concurrency/elections/leadership.js';
import { LeaderOnly } from '../leadership/leader-only.js';
import { CronOnce } from '../schedules/cron-once.js';
import { decorated } from './testing/decorated.js';
import { NestWorld } from './testing/nest-world.js';

let world: NestWorld;
let otherLeader: Leadership;
let runs: number;

beforeEach(async () => {
  world = new NestWorld();
  runs = 0;
  otherLeader = await world.client().elections.election('orders').campaign();
});
afterEach(() => world.closeAll());

const workerWith = (...decorators: readonly unknown[]) => decorated(async () => (runs += 1), ...decorators);
const cronOnce = () => CronOnce('* * * * *', { name: 'orders', disabled: true });

describe('@LeaderOnly without onFollower', () => {
  it.for([Scope.DEFAULT, Scope.REQUEST])(
    'responds with 503 until the instance leads (scope %s)',
    async (scope) => {
      @Controller({ path: 'orders', scope })
      class Orders {
        @Post('above')
        @LeaderOnly('orders')
        async above(): Promise<number> {
          return (runs += 1);
        }

        @LeaderOnly('orders')
        @Post('below')
        async below(): Promise<number> {
          return (runs += 1);
        }
      }
      const module = await world.compile({ controllers: [Orders] });
      const app = await module.createNestApplication<NestFastifyApplication>(new FastifyAdapter()).init();
      const post = (path: string) => app.inject({ method: 'POST', url: `/orders/${path}` });
      for (const response of [await post('above'), await post('below')])
        expect([response.statusCode, response.json()]).toMatchObject([503, { code: 'not-leader' }]);
      expect(runs).toBe(0);
      await otherLeader.resign();
      await world.clock.settle();
      expect([(await post('above')).statusCode, runs]).toEqual([201, 1]);
      await world.close(app);
    },
  );

  it.for([
    ['@Cron', () => [Cron('* * * * *'), LeaderOnly('orders')]],
    ['@Interval', () => [LeaderOnly('orders'), Interval(1_000)]],
    ['@Timeout', () => [Timeout(1_000), LeaderOnly('orders')]],
  ] as const)('skips a method with %s, also in a test without the scheduler', async ([, decorators]) => {
    const Worker = workerWith(...decorators());
    const app = await world.start({ providers: [Worker] });
    expect([await app.get(Worker).work(), runs]).toEqual([undefined, 0]);
  });

  it('skips above a job, before the time is claimed', async () => {
    const Worker = workerWith(LeaderOnly('orders'), cronOnce());
    const app = await world.start({ imports: [ScheduleModule.forRoot()], providers: [Worker] });
    expect([await app.get(Worker).work(), runs]).toEqual([undefined, 0]);
  });

  it.for([
    ['neither a route nor a scheduled method', () => [LeaderOnly('orders')]],
    ['both a route and a scheduled method', () => [Post(), Interval(1_000), LeaderOnly('orders')]],
    ['below the decorator of a job', () => [cronOnce(), LeaderOnly('orders')]],
  ] as const)('fails the start for a method that is %s', async ([problem, decorators]) => {
    await expect(world.start({ providers: [workerWith(...decorators())] })).rejects.toThrow(
      `@LeaderOnly on Worker.work needs the option onFollower, because it is ${problem}`,
    );
  });

  it('fails the start also in a request-scoped class, and the load of a lazy module', async () => {
    const Worker = workerWith(LeaderOnly('orders'));
    Injectable({ scope: Scope.REQUEST })(Worker);
    await expect(world.start({ providers: [Worker] })).rejects.toThrow('Worker.work needs the option');
    @Module({ providers: [Worker] })
    class Lazy {}
    const loader = (await world.start({})).get(LazyModuleLoader);
    await expect(loader.load(() => Lazy)).rejects.toThrow('Worker.work needs the option');
  });

  it('rejects on a follower if the start has not seen the method', async () => {
    const Base: Type<{ work(): Promise<unknown> }> = workerWith(LeaderOnly('orders'));
    class Override extends Base {
      override work(): Promise<unknown> {
        return super.work();
      }
    }
    const app = await world.start({ providers: [Override] });
    await expect(app.get(Override).work()).rejects.toMatchObject({ code: 'not-leader' });
  });
});
