import { Test } from '@nestjs/testing';
import { expect, it, onTestFinished } from 'vitest';
import { type ConclaveClient } from '../../client.js';
import { type Locks } from '../../concurrency/locks.js';
import { fakeConclave } from '../../testing/fake-conclave.js';
import { TestConclaveModule } from '../../testing/nest/test-conclave.module.js';
import { outcomeOf } from '../../testing/outcome.js';
import { getConclaveToken } from '../module/tokens.js';
import { WithLock } from './with-lock.js';

class Invoices {
  @WithLock('invoices', { wait: 0, onUnavailable: 'run' })
  atOnce(): Promise<string> {
    return Promise.resolve('ran');
  }

  @WithLock('invoices', { wait: '1s', onUnavailable: 'run' })
  waiting(): Promise<string> {
    return Promise.resolve('ran');
  }
}

async function start() {
  const fake = fakeConclave();
  const imports = [TestConclaveModule.with({ fake })];
  const app = await (await Test.createTestingModule({ imports, providers: [Invoices] }).compile()).init();
  onTestFinished(async () => void (await Promise.all([app.close(), fake.advance('20s')])));
  const { locks } = app.get<ConclaveClient>(getConclaveToken());
  await locks.mutex('warm-up').run(() => Promise.resolve());
  return { fake, locks, invoices: app.get(Invoices) };
}

it('fails concurrent and later attempts in an outage, and grants the first one after it', async () => {
  const { fake, locks } = await start();
  fake.partition('requests');
  const attempt = () => outcomeOf(locks.mutex('invoices').tryAcquire());
  const attempts = [attempt(), attempt()];
  await fake.advance('6s');
  attempts.push(attempt());
  await fake.advance('20s');
  for (const { error } of attempts) expect(error).toMatchObject({ retryable: true });
  fake.heal();
  const after = attempt();
  await fake.advance('6s');
  expect(after.value?.isHeld()).toBe(true);
});

it.each([
  ['a mutex', (locks: Locks) => locks.mutex('invoices')],
  ['a read lock', (locks: Locks) => locks.rwlock('invoices').read],
])('lets an attempt for %s wait as long as a failover takes', async (_, lockOf) => {
  const { fake, locks } = await start();
  fake.partition();
  // The client notices the partition after this time.
  await fake.advance('13s');
  const attempt = outcomeOf(lockOf(locks).tryAcquire());
  await fake.advance('2900ms');
  expect(attempt.settled).toBe(false);
  await fake.advance('100ms');
  expect(attempt.error).toMatchObject({ code: 'unavailable' });
  fake.heal();
});

it.each([[['invoices']], [['invoices', 'ledger']]])(
  'keeps a name busy that this client holds as %j',
  async (names) => {
    const { fake, locks, invoices } = await start();
    await locks.mutex(names, { ttl: names.length === 1 ? '15s' : '1m' }).acquire();
    fake.partition('requests');
    const calls = [outcomeOf(invoices.atOnce()), outcomeOf(invoices.waiting())];
    await fake.advance('25s');
    expect(calls.map(({ error }) => error)).toMatchObject([
      { code: 'lock-timeout' },
      { code: 'lock-timeout' },
    ]);
  },
);

it('grants a lock whose release is still in progress', async () => {
  const { locks } = await start();
  void (await locks.mutex('invoices').acquire()).release();
  expect(await locks.mutex('invoices').tryAcquire()).not.toBeNull();
});
