import { Injectable } from '@nestjs/common';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { currentLock } from '../../concurrency/locks/mutex.js';
import { NestWorld } from '../methods/testing/nest-world.js';
import { WithLock } from './with-lock.js';

@Injectable()
class Bank {
  @WithLock((from: string, to: string) => [from, to])
  transfer(_from: string, to: string): Promise<readonly string[] | undefined> {
    return Promise.resolve(currentLock(to)?.names);
  }

  @WithLock(['ledger', 'archive'])
  close(): Promise<readonly string[] | undefined> {
    return Promise.resolve(currentLock()?.names);
  }

  @WithLock('export', { limit: 2, onBusy: 'skip' })
  export(): Promise<string | undefined> {
    return Promise.resolve('done');
  }
}

let world: NestWorld;
let bank: Bank;
beforeEach(async () => {
  world = new NestWorld();
  const scopes = { locks: { shared: { scope: 'env' }, a: { scope: 'global' } } } as const;
  bank = (await world.start({ providers: [Bank] }, { scopes })).get(Bank);
});
afterEach(() => world.closeAll());

describe('@WithLock', () => {
  it('locks a fixed or computed list of names', async () => {
    const calls = [bank.transfer('a', 'b'), bank.transfer('b', 'a'), bank.transfer('a', 'a'), bank.close()];
    expect((await Promise.all(calls)).map(String)).toEqual(['a,b', 'a,b', 'a', 'archive,ledger']);
  });

  it('rejects names whose configured scopes differ', async () => {
    await expect(bank.transfer('a', 'shared')).rejects.toThrow(
      "'a' and 'shared' cannot be acquired together",
    );
  });

  it('is a semaphore with a limit', async () => {
    const other = world.client().locks.semaphore('export', { limit: 2 });
    await other.acquire();
    expect(await bank.export()).toBe('done');
    await other.acquire();
    expect(await bank.export()).toBeUndefined();
  });

  it('rejects invalid lists and limits when the class is declared', () => {
    expect(() => WithLock('a', 'b' as never)).toThrow('as one list');
    expect(() => WithLock([])).toThrow('the list of names is empty');
    expect(() => WithLock('a', { limit: 0 })).toThrow('limit: is 0');
    expect(() => WithLock(['a', 'b'], { limit: 2 })).toThrow('a semaphore has one name');
  });
});
