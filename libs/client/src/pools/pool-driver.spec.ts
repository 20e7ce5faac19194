import { expect, it } from 'vitest';
import { transactionControl } from './pool-driver.js';

it.each([
  ['BEGIN', true],
  [' /* shop */ rollback;', true],
  ['SET TRANSACTION ISOLATION LEVEL SERIALIZABLE', true],
  ['SET STATEMENT max_statement_time = 1 FOR SELECT 1', false],
  ['BEGIN; UPDATE orders SET total = 1; COMMIT', false],
  ['SELECT 1', false],
  ['settle_orders()', false],
])('%s is only transaction control: %s', (text, expected) => {
  expect(transactionControl.test(text)).toBe(expected);
});
