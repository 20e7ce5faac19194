import { fakeConclave } from '@conclave/client/testing';
import { describe, expect, it, onTestFinished } from 'vitest';
import { openTestCenter, person } from '../../testing/test-center.js';
import { LiveRows } from './live-rows.js';

/** Starts a read that needs the next write. */
async function waitingRead() {
  const conclave = fakeConclave();
  const client = conclave.client();
  const center = await openTestCenter(client, { wall: () => conclave.clock.wall(), clock: conclave.clock });
  onTestFinished(() => center.close());
  await conclave.advance('1s');
  const { revision } = await client.kv.range('/conclave/', { prefix: true });
  const outcomes: unknown[] = [];
  const record = (outcome: unknown) => outcomes.push(outcome);
  center.app
    .get(LiveRows)
    .read('catalogue', revision + 1n)
    .then(record, record);
  return { conclave, center, outcomes };
}

describe('a read of rows that have not arrived', () => {
  it('returns them when they arrive', async () => {
    const { conclave, center, outcomes } = await waitingRead();
    await conclave.advance(4_999);
    await center.catalogue.createApp(person('Ann'), { name: 'shop' });
    await conclave.advance(0);
    expect(outcomes).toMatchObject([[{ key: { kind: 'app' } }]]);
  });

  it("fails after five seconds of the center's clock", async () => {
    const { conclave, outcomes } = await waitingRead();
    await conclave.advance(4_999);
    expect(outcomes).toEqual([]);
    await conclave.advance(1);
    expect(outcomes).toMatchObject([{ code: 'unavailable', message: expect.stringContaining('timed out') }]);
  });
});
