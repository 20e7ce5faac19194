import { type Preflight } from '@conclave/center-api';
import { expect, it } from 'vitest';
import { affectedAppLines, preflightLines, reportPreflight } from './preflight-flags.js';

const warning = 'preflight: not checked: no running instance reads these namespaces';

it.each<[Pick<Preflight, 'state' | 'isEnforced'>, readonly string[]]>([
  [{ state: 'not-checked', isEnforced: true }, [warning]],
  [{ state: 'not-checked' }, []],
  [{ state: 'passed', isEnforced: true }, []],
])('without flags, reports the preflight result %j as %j', (result, expected) => {
  const lines: string[] = [];
  const preflight = { ...result, isBlocked: false, groups: [] };
  reportPreflight({ tell: (line) => void lines.push(line) }, { preflight }, undefined);
  expect(lines).toEqual(expected);
});

it.each([
  [undefined, 'has no automatic rollback'],
  [true, 'these instances restart automatically'],
] as const)('names the keys that need a restart, also without flags (canRestart: %s)', (canRestart, note) => {
  const lines: string[] = [];
  const restartKeys = [{ namespace: 'shop/env', path: 'PORT' }];
  const group = { app: 'shop', isOtherApp: false, instances: 1, checkedBy: [], violations: [], restartKeys };
  const preflight: Preflight = {
    state: 'passed',
    isBlocked: false,
    groups: [{ ...group, canRestart, state: 'passed' }],
  };
  reportPreflight({ tell: (line) => void lines.push(line) }, { preflight }, undefined);
  expect(lines.slice(2)).toEqual([
    '    restart needed for PORT, where an instance started with another value',
    expect.stringContaining(note),
  ]);
});

it.each([
  ['no-response', 2],
  ['failed', 2],
  ['no-validators', 0],
] as const)('without flags, reports a group with the reason %s in %i lines', (reason, count) => {
  const lines: string[] = [];
  const group = { app: 'shop', isOtherApp: false, instances: 1, checkedBy: [], violations: [], reason };
  const state = 'not-checked';
  const preflight: Preflight = { state, isBlocked: false, groups: [{ ...group, state }] };
  reportPreflight({ tell: (line) => void lines.push(line) }, { preflight }, undefined);
  expect(lines).toHaveLength(count);
});

it.each([
  [{ state: 'rejected', isRemembered: true }, 'conclave config check --again'],
  [{ state: 'not-checked', reason: 'no-response' }, 'pod-1 began the check'],
] as const)('names the next step after an unfinished check with %j', (result, advice) => {
  const group = { app: 'shop', isOtherApp: false, instances: 2, checkedBy: [], violations: [] };
  const groups = [{ ...group, ...result, begunBy: 'pod-1' }];
  expect(preflightLines({ state: result.state, isBlocked: false, groups }).at(-1)).toContain(advice);
});

it('names each other app that a change affects once', () => {
  const pay = { app: 'pay', isOtherApp: true };
  const preflight = {
    groups: [{ app: 'shop', isOtherApp: false }, pay, pay, { ...pay, app: ':hidden', hiddenIndex: 0 }],
  };
  expect(affectedAppLines(preflight as never)).toEqual([expect.stringMatching(/^affects {2}pay: /)]);
});

it('counts the apps that the user cannot view, and says how to acknowledge them', () => {
  const group = {
    app: ':hidden',
    isOtherApp: true,
    instances: 2,
    state: 'rejected',
    checkedBy: [],
    violations: [],
  } as const;
  const groups = [0, 1].map((hiddenIndex) => ({ ...group, hiddenIndex }));
  expect(preflightLines({ state: 'rejected', isBlocked: true, groups })[1]).toBe(
    '  rejected  2 apps that you cannot view (:hidden), 4 instances',
  );
});
