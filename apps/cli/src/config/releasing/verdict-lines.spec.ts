import { type NoRollbackReason, type Verdict } from '@conclave/center-api';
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
  expect(verdictLines(verdict).at(-1)?.slice(-ending.length)).toBe(ending);
});
