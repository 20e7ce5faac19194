import { setTimeout } from 'node:timers/promises';
import { type ConclaveClient } from '@conclave/client';
import { ConclaveModule } from '@conclave/client/nest';
import { Test } from '@nestjs/testing';
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { RedisServers } from '../../benchmark/latency/redis-servers.js';
import { hasProgram } from '../../members/member-process.js';
import { Fixture } from '../client/fixture.js';
import { PageFiles } from './page-files.js';

type Locked = <T>(names: string[], work: () => Promise<T>) => Promise<T>;

interface Accounts {
  transfer(from: string, to: string): Promise<string>;
  export(): Promise<string | undefined>;
}

let fixture: Fixture;
beforeAll(async () => {
  fixture = await Fixture.start('conclave');
});
afterAll(() => fixture.end());

describe('docs/guides/locks.md', () => {
  const files = new PageFiles('docs/guides/locks.md');
  beforeAll(() => files.place((code) => code.replace('127.0.0.1:2379', fixture.address)));
  afterAll(() => files.remove());

  it('prints what its comments say', async () => {
    const print = vi.spyOn(console, 'log').mockImplementation(() => undefined);
    onTestFinished(() => print.mockRestore());
    await files.load('transfers.ts');
    await files.load('exports.ts');
    expect(print.mock.calls.flat()).toEqual(['account/1 account/2', 'account/1 account/2', null]);
  });

  it('has a working Nest provider', async () => {
    const { Accounts } = await files.load<{ Accounts: new () => Accounts }>('accounts.ts');
    const imports = [ConclaveModule.forRoot({ endpoints: [fixture.address] })];
    const module = await Test.createTestingModule({ imports, providers: [Accounts] }).compile();
    onTestFinished(() => module.close());
    await module.init();
    expect(await module.get(Accounts).transfer('2', '1')).toBe('2 to 1 under account/1 and account/2');
    expect(await module.get(Accounts).export()).toBe('exported');
  });
});

describe.skipIf(!hasProgram('redis-server'))('docs/guides/redlock.md (install redis-server)', () => {
  const files = new PageFiles('docs/guides/redlock.md');
  let servers: RedisServers;
  let before: { withRedlock: Locked; redis: { disconnect(): void } };
  let during: { withBoth: Locked };
  let after: { withConclave: Locked; client: ConclaveClient };

  beforeAll(async () => {
    servers = new RedisServers();
    await servers.start(false);
    files.place((code) =>
      code
        .replace('127.0.0.1:6379', servers.firstAddress)
        .replace('127.0.0.1:2379', fixture.address)
        .replace("env: 'prod'", "env: 'prod', cache: false"),
    );
    before = await files.load('with-redlock.ts');
    during = await files.load('with-both.ts');
    after = await files.load('with-conclave.ts');
  });
  afterAll(async () => {
    before?.redis.disconnect();
    await after?.client.close();
    await servers.remove();
    files.remove();
  });

  it.each([1, 2])('loses no update during deployment %i', async (deployment) => {
    const other = deployment === 1 ? before.withRedlock : after.withConclave;
    let count = 0;
    const increment = async (): Promise<void> => {
      count = await setTimeout(20, count + 1);
    };
    const repeat = async (locked: Locked, names: string[]): Promise<void> => {
      for (let turn = 0; turn < 8; turn++) await locked(names, increment);
    };
    await Promise.all([repeat(other, ['a', 'b']), repeat(during.withBoth, ['b', 'a'])]);
    expect(count).toBe(16);
  });

  it('has two holders when the first deployment is skipped', async () => {
    const second = (): Promise<string> => after.withConclave(['a'], () => Promise.resolve('both hold'));
    expect(await before.withRedlock(['a'], second)).toBe('both hold');
  });
});
