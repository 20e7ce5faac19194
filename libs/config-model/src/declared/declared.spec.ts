import { describe, expect, it } from 'vitest';
import { ConfigModelError } from '../error.js';
import { type ConfigValue } from '../value.js';
import { type DeclaredKey, decodeDeclared, encodeDeclared } from './declared-row.js';
import { KeyChecker } from './key-checker.js';
import { mergeKeys } from './merge-keys.js';
import { SecretPaths } from './secret-paths.js';

const keys: readonly DeclaredKey[] = [
  { path: 'retry.max', type: 'number', default: 3 },
  { path: 'debug', type: 'boolean' },
  { path: 'name', type: 'string' },
  { path: 'hosts', type: 'array' },
  { path: 'labels' },
];

describe('KeyChecker', () => {
  it.each<[string, ConfigValue, string | undefined]>([
    ['retry.max', ' 7', undefined],
    ['retry\\.max', 7, undefined],
    ['retry.max', 'seven', 'number'],
    ['retry.max.more', 7, 'number'],
    ['retry', 7, 'object'],
    ['retry', {}, undefined],
    ['debug', 'false', undefined],
    ['debug', 'yes', undefined],
    ['debug', '', undefined],
    ['debug', 'maybe', 'boolean'],
    ['name', 7, undefined],
    ['name', ['a'], 'string'],
    ['hosts', 'a', 'array'],
    ['hosts.0', 'a', undefined],
    ['labels.any.thing', 1, undefined],
    ['retry.mxa', 1, 'retry.max'],
    ['RETRY_MAX', 1, 'retry.max'],
    ['something.else', 1, 'unknown-key'],
  ])('checks %s = %j', (path, value, expected) => {
    const warning = new KeyChecker({ keys, isOpen: false }).warning(path, value);
    expect(warning?.expected ?? warning?.suggestion ?? warning?.kind).toBe(expected);
  });

  it('flags no unknown key when the keys are open or missing', () => {
    expect(new KeyChecker({ keys, isOpen: true }).warning('other', 1)).toBeUndefined();
    expect(new KeyChecker({ keys: [], isOpen: false }).warning('other', 1)).toBeUndefined();
  });
});

describe('SecretPaths', () => {
  it('finds cleartext below a path and in list items, and skips empty values', () => {
    const secrets = new SecretPaths(['tls', 'servers.*.password', 'pin']);
    const servers: ConfigValue = [{ host: 'a', password: 'x' }, { password: '' }];
    const values = new Map<string, ConfigValue>(
      Object.entries({ 'tls\\.key': 'k', tlsMode: 'on', servers, pin: 0 }),
    );
    expect(secrets.cleartextIn(values)).toEqual(['tls\\.key', 'servers.0.password', 'pin']);
  });

  it('drops defaults that contain a secret of another class', () => {
    const merged = mergeKeys([
      { path: 'db', default: { password: 'x' } },
      { path: 'db.password', secret: true },
    ]);
    expect(merged).toEqual([{ path: 'db' }, { path: 'db.password', secret: true }]);
  });
});

it('reads a damaged report or rejects it with its own error', () => {
  const row = { reportedAt: 1, namespaces: new Map([['shop/billing', { keys, isOpen: false }]]) };
  const text = encodeDeclared(row);
  expect(decodeDeclared(text)).toEqual(row);
  const tokens = text.match(/"[^"]*"|\w+|./g) ?? [];
  for (const at of tokens.keys()) {
    for (const other of ['null', '[]', '{}', '7', '"__proto__"', '']) {
      try {
        decodeDeclared(tokens.map((token, index) => (index === at ? other : token)).join(''));
      } catch (error) {
        expect(error).toBeInstanceOf(ConfigModelError);
      }
    }
  }
});
