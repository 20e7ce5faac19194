import { type NamespaceState, type ReleaseOutcome } from '@conclave/center-api';
import { expect, it } from 'vitest';
import { plannedDraft } from './planned-drafts.js';

const name = { app: 'shop', namespace: 'billing' };
const max = { path: 'max', before: 3, after: 9 };
const timeout = { path: 'timeout', after: 20 };
const aborted = { rollout: 'r1', paths: ['max'] };
const state = {
  ...name,
  current: { format: 'yaml', extends: [], content: 'max: 3' },
  draft: { format: 'yaml', extends: [], content: 'max: 9\ntimeout: 20', changes: [max, timeout], aborted },
} as unknown as NamespaceState;

it('leaves out the marked changes until the dry run responds', () => {
  expect(plannedDraft(state, undefined, false)).toMatchObject({
    changes: [timeout],
    count: 1,
    aborted: { changes: [max] },
  });
});

it('shows every change as left out when the center cannot separate the aborted ones', () => {
  const outcome: ReleaseOutcome = { env: 'dev', documents: [], withheld: [{ ...name, ...aborted }] };
  expect(plannedDraft(state, outcome, false)).toMatchObject({
    changes: [],
    count: 0,
    aborted: { changes: [max, timeout] },
  });
});

it('still names the aborted changes when they are included', () => {
  expect(plannedDraft(state, undefined, true)).toMatchObject({
    changes: [max, timeout],
    count: 2,
    aborted: { changes: [max] },
  });
});
