import { expect, it } from 'vitest';
import { type DocumentView } from './document-view.js';
import { DescribedError, errorKind, maskedValue, redactMessages } from './redaction.js';
import { derivesFrom } from './variable-secrets.js';

const secrets = [{ path: 'db.password', text: 'hunter-base' }];
const views = [{ values: new Map([['DATABASE_URL', 'a']]) } as unknown as DocumentView];

it.each([
  ['"DATABASE_URL" must be a URL', 'DATABASE_URL: is invalid'],
  ['DATABASE_URL: must be a URL', 'DATABASE_URL: is invalid'],
  ['hunter is too short', 'the configuration is invalid'],
])('hides %j, and names only a known key', (message, summary) => {
  expect(redactMessages([message], secrets, views)).toEqual([
    `${summary} (the validator's message is hidden because it may contain the encrypted value at 'db.password')`,
  ]);
});

it.each([
  ['queue: QUEUE_URL must not be the cache', 'QUEUE_URL: is invalid'],
  ['queue: TOP_SECRET is no password', 'the configuration is invalid'],
])('names the variable of a hidden message, unless it is part of a secret: %s', (message, summary) => {
  const secrets = [{ path: 'REDIS_URL', text: 'redis://:top_secret@cache' }];
  expect(redactMessages([message], secrets)).toEqual([
    `${summary} (the validator's message is hidden because it may contain the encrypted value at 'REDIS_URL')`,
  ]);
});

it.each([
  ['postgresql://shop:k7Qw@db/shop', 'use postmark, and a URL with postgresql://', true],
  ['redis://r', 'a redis error', true],
  ['postgresql://shop:k7Qw@db/shop', 'invalid: postgresql://sh...', false],
  ['postgresql://shop:k7Qw@db/shop', 'no database shop', false],
  ['postgresql://postgres:k7Qw@db', 'no role postgres', false],
  ['redis://:hunter%3A%2F%2Fx@db', 'wrong: hunter', false],
  ['hunter://', 'wrong: hunter', false],
  ['hunter https://db', 'wrong: hunter', false],
])('treats only a leading scheme of %s as public: %j', (text, message, isShown) => {
  expect(redactMessages([message], [{ path: 'url', text }]).includes(message)).toBe(isShown);
});

it('keeps only the scheme in a placeholder', () => {
  expect(maskedValue(['mongodb+srv://shop:k7Qw@db:1/shop?tls=1', 'k7Qw'])).toEqual([
    'mongodb+srv://secret.invalid',
    '[secret]',
  ]);
});

it("does not take a value that equals a URL's scheme for a part of the secret", () => {
  const url = [{ path: 'url', text: 'mysql://shop:k7Qw@db' }];
  expect(['mysql', 'mysql://s', 'k7Qw'].map((value) => derivesFrom(value, url))).toEqual([false, true, true]);
});

it("hides a driver's code that shares a word with a secret, but only whole secrets in the SDK's own", () => {
  const secrets = ['a-strong-access-token', 'invoices'].map((text) => ({ path: 'key', text }));
  const code = 'lacks any access to table invoices';
  expect(
    [Error, DescribedError].map((Type) => errorKind(Object.assign(new Type(), { code }), secrets)),
  ).toEqual(['Error ([secret])', 'Error (lacks any access to table [secret])']);
});
