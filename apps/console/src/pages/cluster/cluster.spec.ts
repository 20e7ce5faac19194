import { expect, it } from 'vitest';
import { linePath, roundAxis } from '../../parts/chart-geometry.js';
import { quorumText } from './quorum-text.js';
import { formatBytes, formatMs } from './units.js';

it.each([
  [3, 3, true, 'good', 'safeToRestart'],
  [4, 5, true, 'warn', 'safeToRestart'],
  [2, 3, true, 'warn', 'doNotRestart'],
  [3, 4, true, 'warn', 'doNotRestart'],
  [1, 3, true, 'warn', 'doNotRestart'],
  [2, 2, true, 'warn', 'addMembers'],
  [3, 3, false, 'bad', 'quorumNeeds'],
])('advises on %i of %i members (leader: %s)', (reachable, voters, hasLeader, tone, advice) => {
  const required = Math.floor(voters / 2) + 1;
  expect(quorumText({ voters, reachable, required, hasLeader }, (key) => key)).toMatchObject({
    tone,
    advice,
  });
});

it('advises against a restart while a member is out of service', () => {
  const quorum = { voters: 3, reachable: 3, outOfService: 1, required: 2, hasLeader: true };
  expect(quorumText(quorum, (key) => key)).toEqual({
    tone: 'warn',
    headline: expect.stringMatching(/^membersInService/),
    advice: 'awaitService',
  });
});

it.each([
  [{ kind: 'all-damaged' }, 'bad', 'restartRepairsNothing'],
  [{ kind: 'damaged-data', member: 'a' }, 'warn', 'awaitRepair'],
] as const)('does not call a restart safe with %j', (problem, tone, advice) => {
  const quorum = { voters: 3, reachable: 3, required: 2, hasLeader: true };
  expect(quorumText(quorum, (key) => key, [problem])).toMatchObject({ tone, advice });
});

it('leaves a gap where a value is unknown', () => {
  const points = [0, 5, undefined, 10].map((value, at) => ({ at, value }));
  expect(linePath(points, { from: 0, to: 4, max: 10 })).toBe('M0.00 100.00h0L25.00 50.00M75.00 0.00h0');
});

it('rounds the axis up', () => {
  expect([0, 0.3, 1, 11, 501].map(roundAxis)).toEqual([1, 0.5, 1, 20, 1_000]);
});

it('formats sizes and durations', () => {
  expect([0, 1_023, 1_536, 2 ** 31].map((bytes) => formatBytes(bytes, 'en'))).toEqual([
    '0 B',
    '1,023 B',
    '1.5 KiB',
    '2 GiB',
  ]);
  expect([0.0456, 12.34, 1_500].map((ms) => formatMs(ms, 'en'))).toEqual(['0.0456 ms', '12.3 ms', '1.5 s']);
});
