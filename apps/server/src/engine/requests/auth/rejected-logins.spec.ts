import { expect, it } from 'vitest';
import { RejectedLogins } from './rejected-logins.js';

function open() {
  const users = new Map([['shop', { name: 'shop', password: 'hash', roles: [], since: 1 }]]);
  const clock = { at: 0, wall: () => clock.at };
  return { users, clock, logins: new RejectedLogins({ user: (name) => users.get(name) }, clock) };
}

it('keeps one bounded record for each existing user', () => {
  const { clock, logins } = open();
  for (; clock.at < 100; clock.at++)
    for (const user of ['shop', `unknown-${clock.at}`]) logins.add(user, `10.0.0.${clock.at}`);
  const addresses = [99, 98, 97, 96, 95].map((at) => ({ address: `10.0.0.${at}`, at }));
  expect(logins.list()).toEqual([{ user: 'shop', count: 100, firstAt: 0, lastAt: 99, addresses }]);
});

it('forgets a record after an hour without a rejection, and with its user', () => {
  const { users, clock, logins } = open();
  logins.add('shop', '10.0.0.1');
  clock.at = 3_600_000;
  logins.add('shop', '10.0.0.1');
  expect(logins.list()).toMatchObject([{ count: 1, firstAt: clock.at }]);
  users.delete('shop');
  expect(logins.list()).toEqual([]);
});
