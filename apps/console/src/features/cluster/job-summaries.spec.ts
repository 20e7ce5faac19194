import { expect, it } from 'vitest';
import { summarizeJobs } from './job-summaries.js';

it('shows the elected member, the latest success and the latest failure', () => {
  const lastFailure = { at: 2, kind: 'transient' } as const;
  expect(
    summarizeJobs([
      { name: 'rollouts', member: 'a', state: 'standby', lastSuccessAt: 3, lastFailure },
      { name: 'rollouts', member: 'b', state: 'ok', lastSuccessAt: 9 },
      { name: 'rollouts', member: 'c', state: 'idle', lastFailure: { ...lastFailure, at: 5 } },
    ]),
  ).toEqual([
    {
      name: 'rollouts',
      state: 'ok',
      members: ['b'],
      lastSuccessAt: 9,
      failures: [{ ...lastFailure, at: 5, member: 'c' }],
    },
  ]);
});

it('puts a failing job first, with the failures of the members that still fail', () => {
  const failedAt = (at: number) => ({ name: 'purge', lastFailure: { at, kind: 'permanent' } }) as const;
  const [first, second] = summarizeJobs([
    { name: 'trials', member: 'a', state: 'ok' },
    { ...failedAt(1), member: 'a', state: 'failing' },
    { ...failedAt(9), member: 'b', state: 'ok' },
    { ...failedAt(2), member: 'c', state: 'failing' },
  ]);
  expect(first).toMatchObject({
    state: 'failing',
    members: ['a', 'c'],
    failures: [{ member: 'a' }, { member: 'c' }],
  });
  expect(second?.name).toBe('trials');
});

it('names no member for a standalone center', () => {
  expect(summarizeJobs([{ name: 'purge', state: 'idle' }])).toEqual([
    { name: 'purge', state: 'idle', members: [], failures: [] },
  ]);
});
