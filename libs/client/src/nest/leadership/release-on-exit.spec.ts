import { Injectable } from '@nestjs/common';
import { expect, it, onTestFinished } from 'vitest';
import { stepsOf } from '../../base/application-phase.js';
import { WithLock } from '../locks/with-lock.js';
import { NestWorld } from '../methods/testing/nest-world.js';
import { OnElected } from './role-events.js';

@Injectable()
class Worker {
  @OnElected('billing')
  elected(): void {}

  @WithLock('invoices')
  async kept(work: () => void): Promise<void> {
    work();
  }

  @WithLock('invoices', { releaseOnExit: true })
  async released(work: () => void): Promise<void> {
    work();
  }
}

it.each([
  { elections: {}, method: 'kept', folders: ['elections'] },
  { elections: { releaseOnExit: false }, method: 'released', folders: ['locks'] },
] as const)('deletes only $folders at an exit with $elections', async ({ elections, method, folders }) => {
  const world = new NestWorld();
  onTestFinished(() => world.closeAll());
  const client = world.client();
  const application = await world.start({ providers: [Worker] }, { elections, clientFactory: () => client });
  let transactions: readonly Uint8Array[] = [];
  await Promise.allSettled([application.get(Worker)[method](() => (transactions = stepsOf(client)!.exit()))]);
  expect(transactions.map((bytes) => /elections|locks/.exec(Buffer.from(bytes).toString())?.[0])).toEqual(
    folders,
  );
  expect(world.logs.has('releaseOnExit')).toBe(false);
});
