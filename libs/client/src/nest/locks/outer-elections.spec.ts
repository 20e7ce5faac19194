import { Injectable } from '@nestjs/common';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { outcomeOf } from '../../testing/outcome.js';
import { LeaderOnly } from '../leadership/leader-only.js';
import { NestWorld } from '../methods/testing/nest-world.js';
import { WithLock } from './with-lock.js';

@Injectable()
class Indexer {
  runs = 0;

  @LeaderOnly('indexer', { onFollower: 'skip' })
  @WithLock('index')
  async rebuild(): Promise<number | undefined> {
    return Promise.resolve((this.runs += 1));
  }
}

describe('@LeaderOnly above @WithLock', () => {
  let world: NestWorld;
  beforeEach(() => {
    world = new NestWorld();
  });
  afterEach(() => world.closeAll());

  it.each([
    { isLost: false, runs: 1, code: undefined },
    { isLost: true, runs: 0, code: 'leadership-lost' },
  ])('runs the method after a wait only if the instance still leads: %o', async ({ isLost, runs, code }) => {
    const indexer = (await world.start({ providers: [Indexer] })).get(Indexer);
    const { locks, elections } = world.client();
    const held = await locks.mutex('index').acquire();
    const call = outcomeOf(indexer.rebuild());
    await world.clock.advance(100);
    if (isLost) world.store.deleteKey((await elections.election('indexer').leader())!.key);
    await world.clock.advance(100);
    await held.release();
    await world.clock.advance(100);
    expect([indexer.runs, (call.error as { code?: string } | undefined)?.code]).toEqual([runs, code]);
    expect(await locks.mutex('index').queue()).toEqual([]);
  });
});
