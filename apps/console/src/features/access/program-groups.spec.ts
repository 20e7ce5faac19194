import { type StoreClient } from '@conclave/center-api';
import { expect, it } from 'vitest';
import { countWithoutLogin, groupPrograms, isProgramFound } from './program-groups.js';

const client = (given: Partial<StoreClient>): StoreClient => ({
  address: '10.0.0.1',
  program: 'grpc-go/1.26.0',
  members: ['m1'],
  isConnected: true,
  lastSeen: 0,
  login: 'none',
  ...given,
});
const shop = { app: 'shop', env: 'prod', program: 'conclave' } as const;

it('joins the instances of an app, and keeps other programs apart', () => {
  const clients = [
    client({}),
    client({ address: '10.0.0.2' }),
    client({ ...shop, login: 'right', user: 'shop@prod/1' }),
    client({ ...shop, address: '10.0.0.2' }),
    client({ ...shop, env: 'dev' }),
  ];
  const groups = groupPrograms(clients);
  expect(groups.map(({ id, clients: { length }, withoutLogin }) => [id, length, withoutLogin])).toEqual([
    ['shop@dev', 1, 1],
    ['shop@prod', 2, 1],
    ['grpc-go/1.26.0 10.0.0.1', 1, 1],
    ['grpc-go/1.26.0 10.0.0.2', 1, 1],
  ]);
  expect(groups[1]?.clients.map(({ login }) => login)).toEqual(['none', 'right']);
  expect(countWithoutLogin(clients)).toBe(4);
});

it('puts first what needs somebody, whatever was seen last', () => {
  const clients = [
    client({ address: 'right', login: 'right', lastSeen: 9 }),
    client({ address: 'lacks-a-right', login: 'right', refusal: 'may not write there' }),
    client({ address: 'none', lastSeen: 5 }),
    client({ address: 'wrong', login: 'wrong' }),
  ];
  const order = (given: readonly StoreClient[]): readonly string[] =>
    groupPrograms(given).map(({ clients: [first] }) => first?.address ?? '');
  expect(order(clients)).toEqual(['wrong', 'none', 'lacks-a-right', 'right']);
  expect(order([...clients].reverse())).toEqual(order(clients));
});

it('finds a group by what any of its programs has', () => {
  const [group] = groupPrograms([client(shop), client({ ...shop, address: '10.9.9.9', user: 'ann' })]);
  const finds = (filter: string): boolean => group !== undefined && isProgramFound(group, filter);
  expect(['', 'SHOP prod', '9.9 ann', 'shop nobody'].map(finds)).toEqual([true, true, true, false]);
});
