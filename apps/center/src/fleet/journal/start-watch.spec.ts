import { expect, it } from 'vitest';
import { report, running } from '../../testing/verdict-cases.js';
import { ProcessLog } from '../processes/process-log.js';
import { StartWatch } from './start-watch.js';

it('withdraws the failure of a start whose report returns before the failure is recorded', () => {
  const starts = new StartWatch();
  const now = { at: 2_000, wall: 2_000 };
  const log = new ProcessLog((transition) => starts.take(transition, now.wall));
  const kinds = (): readonly string[] => starts.results.map(({ kind }) => kind);
  log.put('a', report(running(1n), { starting: true }), now, 'reported');
  log.put('a', report(running(1n), { starting: true, startedAt: 1_500 }), now, 'reported');
  expect(kinds()).toEqual(['failed']);

  const sharedId = { instanceId: 'a', alias: 'a.1' };
  log.put('a.1', report(running(1n), { starting: true, sharedId }, 'a.1'), now, 'reported');
  expect(kinds()).toEqual([]);
});
