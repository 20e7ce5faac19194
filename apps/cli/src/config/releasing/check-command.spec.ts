import { type PreflightGroup } from '@conclave/center-api';
import { expect, it } from 'vitest';
import { isUnanswered } from './check-command.js';

it.for<[readonly PreflightGroup['reason'][], boolean]>([
  [[], false],
  [['no-response'], true],
  [['unsupported', 'failed'], true],
  [['no-validators'], false],
  [['no-response', undefined], false],
])('a check whose groups have the reasons %j is unanswered: %s', ([reasons, expected]) => {
  const groups = reasons.map((reason): PreflightGroup => {
    const state = reason === undefined ? 'passed' : 'not-checked';
    return { app: 'shop', isOtherApp: false, instances: 1, state, reason, checkedBy: [], violations: [] };
  });
  expect(isUnanswered({ state: 'not-checked', isBlocked: false, groups })).toBe(expected);
});
