import { expect, it } from 'vitest';
import { type DocumentView } from './document-view.js';
import { redactMessages } from './redaction.js';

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
  ['queue: QUEUE_URL must start with redis://', 'QUEUE_URL: is invalid'],
  ['queue: TOP_SECRET is no password', 'the configuration is invalid'],
])('names the variable of a hidden message, unless it is part of a secret: %s', (message, summary) => {
  const secrets = [{ path: 'REDIS_URL', text: 'redis://:top_secret@cache' }];
  expect(redactMessages([message], secrets)).toEqual([
    `${summary} (the validator's message is hidden because it may contain the encrypted value at 'REDIS_URL')`,
  ]);
});
