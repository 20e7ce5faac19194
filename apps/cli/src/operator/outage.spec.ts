import { once } from 'node:events';
import { createServer } from 'node:http';
import { type AddressInfo } from 'node:net';
import { expect, it, onTestFinished } from 'vitest';
import { findDeparture, findOutage } from './outage.js';

/** The address of a member whose `/health` reports this reason. */
async function memberWith(reason: string): Promise<string> {
  const server = createServer((_, response) =>
    response.end(JSON.stringify({ health: String(reason === ''), reason })),
  );
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

it.each([
  ['RAFT NO LEADER', 'RAFT NO LEADER', /has no quorum; .*"Recover from quorum loss"/],
  ['RAFT NO LEADER', '', /has no leader, but \S+ has one; check the network between the members$/],
  ['OUT OF SERVICE:b is full', '', /^b is full; use another member meanwhile$/],
])('explains "%s" while another member reports "%s"', async (own, other, advice) => {
  expect(await findOutage([await memberWith(own)], undefined, [await memberWith(other)])).toMatch(advice);
});

it.each([
  ['OUT OF SERVICE:b is full', { cause: 'b is full', isInDoubt: false }],
  ['IN DOUBT:b differs', { cause: 'b differs', isInDoubt: true }],
  ['RAFT NO LEADER', undefined],
])('reads from "%s" whether a member has left service', async (reason, departure) => {
  expect(await findDeparture(await memberWith(reason), undefined)).toEqual(departure);
});
