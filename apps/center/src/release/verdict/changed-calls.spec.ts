import { expect, it } from 'vitest';
import { changedCalls } from './changed-calls.js';

it.each([
  ['payment.url', 'call payment.url', true],
  ['payment.baseUrl', 'call PAYMENT_BASE_URL', true],
  ['brokers.1', 'call brokers', true],
  ['SMTP_PORT', 'call SMTP_HOST', true],
  ['url', 'call PAYMENT_URL', false],
  ['SMTP_USER', 'call SMTP_HOST', false],
])('a change of %s changes the address of %s: %s', (path, call, isChanged) => {
  const effective = [{ app: 'shop', namespace: 'main', changes: [{ path }] }];
  expect(changedCalls([call], effective)).toEqual(isChanged ? [call] : []);
});
