import { type AppRequests, type NoRollbackReason, type Verdict } from '@conclave/center-api';
import { expect, it } from 'vitest';
import { verdictLines } from './verdict-lines.js';

it.each<[NoRollbackReason, string]>([
  [
    'previous-unproven',
    'crashed; if this release is still current, roll it back with: conclave config rollback shop/env --env prod',
  ],
  ['rejected', 'to see why, run: conclave config rollback shop/env --env prod --dry-run'],
])('prints a complete command for a release that was not rolled back (%s)', (notRolledBack, ending) => {
  const verdict: Verdict = {
    env: 'prod',
    state: 'failed',
    policy: { percentage: 100, timeoutMs: 60_000, bakeMs: 60_000, rollBack: 'requested' },
    documents: [{ app: 'shop', namespace: 'env', release: '2', evidence: [] }],
    observedMs: 9_000,
    notRolledBack,
  };
  expect(verdictLines(verdict, { isOutputTerminal: false }).at(-1)?.slice(-ending.length)).toBe(ending);
});

const workWith = (affected: number, otherFailures = 0): Verdict['work'] => {
  const work = [{ kind: 'request', now: { affected, total: 412 }, before: { affected: 20, total: 2_010 } }];
  return { apps: [{ work, canaries: { otherFailures } } as unknown as AppRequests], findings: [] };
};

it.each<[Partial<Verdict>, string]>([
  [{ work: workWith(0) }, 'no errors seen in 412 requests'],
  [{ work: workWith(4) }, 'no new errors seen in 412 requests, 4 failed (20 of 2,010 before)'],
  [{ work: workWith(0, 200) }, 'no new errors seen in 412 requests, 0 failed (20 of 2,010 before)'],
  [{ work: workWith(0), afterVerdict: 'rolled-back' }, 'rolled back'],
  [{ work: workWith(0), afterVerdict: 'failed-later' }, 'failed later'],
])('says "working" only in piped output, as a prefix: %#', (fields, text) => {
  const verdict: Verdict = {
    env: 'prod',
    state: 'working',
    policy: { rollBack: 'never' },
    documents: [],
    observedMs: 9_000,
    ...fields,
  };
  expect(verdictLines(verdict, { isOutputTerminal: true })).toEqual([`verdict: ${text}`]);
  expect(verdictLines(verdict, { isOutputTerminal: false })).toEqual([`verdict: working: ${text}`]);
});
