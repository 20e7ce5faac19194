import { expect, it } from 'vitest';
import { type DeclaredNamespace } from './declared-row.js';
import { misspellingsIn } from './misspellings.js';

const declared: DeclaredNamespace = {
  isOpen: false,
  keys: [
    { path: 'retry.max', type: 'number' },
    { path: 'readTimeout', type: 'number' },
    { path: 'shard12', type: 'string' },
    { path: 'limits', type: 'object' },
    { path: 'replicas.*.password', type: 'string' },
  ],
};

const intended = (path: string, readers = declared) => misspellingsIn(readers, [path])[0]?.intended;

it.each([
  ['Retry.MAX', 'retry.max'],
  ['retry_max', 'retry.max'],
  ['retry.mxa', 'retry.max'],
  ['retry.xam', 'retry.max'],
  ['read-timeuot', 'readTimeout'],
  ['read.timeout', 'readTimeout'],
  ['Limits.daily', 'limits.daily'],
  ['replicas.eu.passwrod', 'replicas.eu.password'],
])('finds that %s misspells %s', (path, name) => {
  expect(intended(path)).toBe(name);
});

it.each(['retry.max', 'retry.min', 'retry.maxx', 'retry.axm', 'shard21', 'limits.Daily', 'Shard12.host', ''])(
  'accepts %j',
  (path) => {
    expect(intended(path)).toBeUndefined();
  },
);

it('accepts every key while an application reads the whole namespace', () => {
  expect(intended('retry.mxa', { ...declared, isOpen: true })).toBeUndefined();
});

it('compares with the permitted variables, and accepts every key that converts to one', () => {
  const readers = { keys: [], isOpen: true, variables: [{ only: ['DATABASE_URL'] }] };
  expect(intended('DATABASE_ULR', readers)).toBe('DATABASE_URL');
  expect(intended('database.ulr', readers)).toBe('DATABASE_URL');
  expect(intended('database.url', readers)).toBeUndefined();
});
