import { Injectable } from '@nestjs/common';
import { expect, it, onTestFinished } from 'vitest';
import { stepsOf } from '../../base/application-phase.js';
import { type Election } from '../../concurrency/elections/election.js';
import { WithLock } from '../locks/with-lock.js';
import { NestWorld } from '../methods/testing/nest-world.js';
import { ConclaveModule } from '../module/conclave.module.js';
import { getElectionToken } from '../module/tokens.js';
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
  { elections: {}, method: 'kept', folders: ['elections', 'elections'] },
  { elections: { releaseOnExit: false }, method: 'released', folders: ['locks'] },
] as const)('deletes only $folders at an exit with $elections', async ({ elections, method, folders }) => {
  const world = new NestWorld();
  onTestFinished(() => world.closeAll());
  const client = world.client();
  const imports = [ConclaveModule.forFeature([], { elections: ['injected'] })];
  const application = await world.start(
    { imports, providers: [Worker] },
    { elections, clientFactory: () => client },
  );
  await application.get<Election>(getElectionToken('injected')).campaign();
  let transactions: readonly Uint8Array[] = [];
  await Promise.allSettled([application.get(Worker)[method](() => (transactions = stepsOf(client)!.exit()))]);
  expect(transactions.map((bytes) => /elections|locks/.exec(Buffer.from(bytes).toString())?.[0])).toEqual(
    folders,
  );
  expect(world.logs.has('releaseOnExit')).toBe(false);
});
