import { describe, expect, it } from 'vitest';
import { FakeWorld } from '../../testing/fake-client.js';
import { coordinationLogOf } from './coordination-log.js';

describe('the coordination log', () => {
  it.each(['resigns', 'loses its key'])('no longer reports a leader that %s', async (end) => {
    const world = new FakeWorld();
    const client = world.client('', world.clock, { app: 'shop', env: 'prod' }, { scope: 'app' });
    const log = coordinationLogOf(client)!;
    const leadership = await client.elections.election('e').campaign();
    const reports = [log.current()?.isLeader];
    log.changes$.subscribe(() => reports.push(log.current()?.isLeader));
    if (end === 'resigns') await leadership.resign();
    else world.store.deleteKey(leadership.key);
    await world.clock.settle();
    expect(reports).toEqual([true, undefined]);
  });
});
