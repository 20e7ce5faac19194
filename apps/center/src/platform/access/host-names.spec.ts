import { expect, it } from 'vitest';
import { isCenterHost } from './host-names.js';

const open = { whitelist: [], ownHosts: ['m1.example'], requiresLogin: false };

it.each([
  undefined,
  'conclave:2379',
  '10.0.0.7:2379',
  '[::ffff:10.0.0.7]:1',
  'app.localhost',
  'M1.example:2379',
])('accepts %s, with or without a whitelist', (host) => {
  expect(isCenterHost(host, open)).toBe(true);
  expect(isCenterHost(host, { ...open, whitelist: ['config.example'] })).toBe(true);
});

it.each(['other.example:2379', 'other.', '10.0.0.7.other.example', 'localhost.other.example'])(
  'accepts %s only with a login, or from a whitelist',
  (host) => {
    expect(isCenterHost(host, open)).toBe(false);
    expect(isCenterHost(host, { ...open, requiresLogin: true })).toBe(true);
    expect(isCenterHost(host, { ...open, whitelist: ['*'] })).toBe(true);
    expect(isCenterHost(host, { ...open, whitelist: [host.split(':')[0].toUpperCase()] })).toBe(true);
    expect(isCenterHost(host, { ...open, requiresLogin: true, whitelist: ['config.example'] })).toBe(false);
  },
);
