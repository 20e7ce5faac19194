import { type ExtendedNamespace, type InstanceNamespace } from '@conclave/center-api';
import { expect, it } from 'vitest';
import { problemOf } from './release-state.js';

const failed = { state: 'failed', cause: 'handler' } as const;
const inProgress = { state: 'in-progress', cause: 'handler' } as const;
const applied = { app: 'shop', release: '2', state: 'applied', outcome: { state: 'working' } } as const;
const common = (changes: Partial<ExtendedNamespace>) => ({ ...applied, namespace: 'common', ...changes });
const problem = (changes: Partial<InstanceNamespace>) =>
  problemOf({ ...applied, namespace: 'env', ...changes });

it('marks a release that has failed or is in progress', () => {
  expect(problem({ outcome: failed })).toEqual({ tone: 'bad', word: 'outcome_failed' });
  expect(problem({ outcome: inProgress })).toEqual({ tone: '', word: 'outcome_in-progress' });
});

it('names the most urgent base', () => {
  const [base, pending] = [common({ outcome: failed }), common({ state: 'pending', outcome: undefined })];
  expect(problem({ outcome: inProgress, extends: [pending, base] })).toEqual({
    tone: 'bad',
    word: 'outcome_failed',
    base,
  });
  expect(problem({ extends: [pending] })).toEqual({ tone: '', word: 'pending', base: pending });
});

it('finds no problem in untested releases, or in those without an outcome', () => {
  expect(problem({ outcome: { state: 'not-exercised' }, extends: [common({})] })).toBeUndefined();
  expect(problem({ outcome: undefined, extends: [common({ state: 'unknown' })] })).toBeUndefined();
});
