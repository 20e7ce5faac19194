import { describe, expect, it } from 'vitest';
import { type StoredFinding } from '../../fleet/verdict/stored-requests.js';
import { type StoredEvidence, type VerdictRow } from '../../fleet/verdict/verdict-row.js';
import { document, result, verdictRow } from '../../testing/verdict-cases.js';
import { isBaked } from './bake.js';
import { decide, type Observation } from './decision.js';
import { type Finding } from './process-result.js';

/** @param findings those of the only namespace, unless `given` has others. */
type Row = readonly [
  title: string,
  findings: readonly Finding[],
  given: Given,
  expected: string,
  state?: object,
];
type Given = Partial<VerdictRow & Observation>;

function table(topic: string, rows: readonly Row[]): void {
  describe(topic, () => {
    for (const [title, findings, given, expected, state] of rows)
      it(title, () => expect(decided(findings, given)).toMatchObject({ text: expected, ...state }));
  });
}

/** The text has the state, and the namespaces to roll back or the reason against that. */
function decided(findings: readonly Finding[], given: Given): object {
  const seen = { findings: [findings], hasBaseline: true, isUndone: false, hasSuspicion: false, ...given };
  const { row, toRollBack, needsProof = false, needsFollowUp = false } = decide(verdictRow(given), seen);
  const parts = [
    row.state,
    ...toRollBack.map(({ namespace }) => `roll back ${namespace}`),
    row.notRolledBack ?? [],
  ];
  const evidence = row.documents[0]!.evidence.map(({ state }) => state);
  return { ...row, text: parts.flat().join(', '), bake: row.bake, evidence, needsProof, needsFollowUp };
}

const works = result('a');
const untested = result('b', { state: 'untested' });
const fails = (fields?: Partial<Finding>): Finding => result('f', { state: 'failed', ...fields });
const waits = (cause: Finding['cause'] = 'not-received', fields?: Partial<Finding>): Finding =>
  result('p', { state: 'pending', cause, ...fields });
const failedBefore = fails({ before: 'failed' });
const unused = result('u', { state: 'untested', isUnused: true });
const crash = result('c', { state: 'untested', cause: 'crashed', ageMs: 1_000 });

const bake = { ms: 60_000, beganAtMs: 0 };
const baked = { bake, observedMs: 60_000 };
const overdue = { observedMs: 60_000 };
const never = { policy: { rollBack: 'never' } } as const;
const byDefault = { policy: { rollBack: 'default' } } as const;
const all = { policy: { rollBack: 'requested', percentage: 100 } } as const;
const finding = (fields: Partial<StoredFinding>): Given => ({
  requests: { findings: [{ signal: 'client-errors', ...fields } as StoredFinding] },
});
const half = { policy: { rollBack: 'requested', percentage: 50 } } as const;
const timeout = { policy: { rollBack: 'requested', timeoutMs: 10_000 } } as const;
const both = { documents: [document(), document({ namespace: 'other' })] };
const tasks = { taskBuilds: [{ app: 'shop', build: 'v1' }] };

table('the state', [
  [
    'is working after the bake, and needs a proof',
    [works, untested],
    baked,
    'working',
    { needsProof: true, needsFollowUp: false },
  ],
  ['is untested if nothing has exercised the release', [untested], baked, 'untested'],
  ['is untested while work is suspect', [works], { ...baked, hasSuspicion: true }, 'untested'],
  [
    'is untested after a warning',
    [works],
    { ...baked, ...finding({ signal: 'failed-calls', route: 'call (other)' }) },
    'untested',
  ],
  [
    'is pending while an instance is',
    [works, waits()],
    { hasSuspicion: true },
    'pending',
    { bake: undefined },
  ],
  [
    'is pending after the bake while an instance is',
    [works, waits()],
    baked,
    'pending',
    { needsProof: false },
  ],
  ['is untested a minute later', [works, waits()], { bake, observedMs: 120_000 }, 'untested'],
  ['is timed-out at the deadline', [works, waits()], { ...never, ...overdue }, 'timed-out'],
  ['is failed at the first failure', [works, fails()], never, 'failed'],
  ['is working with failures within the percentage', [works, fails()], { ...baked, ...half }, 'working'],
  [
    'is failed for failed work, whatever the percentage',
    [works, fails({ isWork: true })],
    half,
    'failed, roll back main',
  ],
  ['ignores a namespace without readers', [], { ...baked, ...both, findings: [[works], []] }, 'working'],
  [
    'is that of the most urgent namespace',
    [],
    { ...baked, ...both, findings: [[works], [untested]] },
    'untested',
  ],
]);

table('a signal that can be intended', [
  ['does not end the bake', [works], { bake, ...finding({}) }, 'pending'],
  [
    'fails the release at the end of the bake, which must be proven',
    [works],
    { ...baked, ...finding({}) },
    'failed, not-caused',
    { mayBeIntended: true, needsProof: true, needsFollowUp: false },
  ],
  ['names no obstacle without a rollback policy', [works], { ...baked, ...never, ...finding({}) }, 'failed'],
  [
    'does not prevent the rollback for a failure',
    [fails()],
    { ...baked, ...finding({}) },
    'failed, roll back main',
  ],
  [
    'only warns when it is expected',
    [works],
    { ...baked, ...finding({}), expectErrors: 'maintenance' },
    'untested',
  ],
  [
    'prevents a success when a newer release ends the bake',
    [],
    { bake, ...finding({}), findings: [undefined] },
    'superseded',
  ],
]);

table('an instance that was already failing', [
  ['is ignored without a percentage', [works, failedBefore], baked, 'working'],
  ['is ignored without a rollback policy too', [works, failedBefore], { ...baked, ...never }, 'working'],
]);

table('a bake that a crash has restarted', [
  ['is untested if a timeout cuts it off', [works, crash], { bake, ...timeout }, 'untested'],
  [
    'is working once it is complete',
    [works, crash],
    { ...baked, bake: { ...bake, isRestarted: true } },
    'working',
  ],
]);

table('a rollback', [
  ['follows the failure of a healthy instance', [works, fails()], {}, 'failed, roll back main'],
  [
    'names only failed namespaces',
    [],
    { ...both, findings: [[waits('handler')], [fails()]] },
    'failed, roll back other',
  ],
  ['needs the history', [fails()], { isHistoryLost: true }, 'failed, history-lost'],
  ['needs the reports at the release', [fails()], { hasBaseline: false }, 'failed, history-lost'],
  ['does not return to a failed release', [failedBefore], {}, 'failed, previous-failed'],
  ['needs a healthy instance', [fails({ before: 'unproven' })], {}, 'failed, previous-unproven'],
  [
    'awaits the bake of the healthy instances',
    [works, failedBefore],
    all,
    'pending, not-caused',
    { bake: { ms: 60_000 } },
  ],
  [
    'awaits healthy instances that are pending',
    [waits(), failedBefore],
    all,
    'pending, not-caused',
    { bake: undefined },
  ],
  [
    'does not happen if they survive it',
    [works, failedBefore],
    { ...baked, ...all },
    'failed, not-caused',
    { needsProof: true },
  ],
  ['follows a stuck handler', [waits('handler')], overdue, 'timed-out, roll back main'],
  ['follows a stuck resource', [waits('resource')], overdue, 'timed-out, roll back main'],
  ['follows a stuck restart', [waits('restart')], { ...overdue, ...timeout }, 'timed-out, roll back main'],
  [
    'does not follow restarts that advance',
    [works, waits('restart')],
    { ...overdue, ...timeout },
    'timed-out, not-caused',
  ],
  [
    'follows a timeout with a failure',
    [waits(), fails()],
    { ...overdue, ...half },
    'timed-out, roll back main',
  ],
  ['does not follow missing evidence', [works, waits()], overdue, 'timed-out, not-caused'],
  [
    'does not follow the timeout of an unproven instance',
    [works, waits('handler', { before: 'unproven' })],
    overdue,
    'timed-out, not-caused',
  ],
  [
    'does not follow a timeout next to an old failure',
    [waits(), failedBefore],
    { ...overdue, ...all },
    'failed, not-caused',
    { needsProof: false },
  ],
  [
    'follows a failure in another app if it was requested',
    [fails({ app: 'blog' })],
    {},
    'failed, roll back main',
  ],
]);

table("the environment's default", [
  ['rolls back for its own app', [fails()], byDefault, 'failed, roll back main'],
  ['does not for another app', [fails({ app: 'blog' })], byDefault, 'failed, not-caused'],
  [
    'ignores instances that had failed',
    [works, failedBefore],
    { ...baked, ...byDefault },
    'working',
    { evidence: ['ignored', 'working'], failedBefore: 1 },
  ],
  [
    'ignores instances that were failing',
    [works, fails({ before: 'failing' })],
    { ...baked, ...byDefault },
    'working',
    { failedBefore: 0, failingBefore: 1 },
  ],
  [
    'counts those that have recovered',
    [untested, result('r', { before: 'failed' })],
    { ...baked, ...byDefault },
    'working',
  ],
  ['counts them if all had failed', [failedBefore], byDefault, 'failed, previous-failed'],
  [
    'counts them with a percentage',
    [works, failedBefore],
    { ...baked, policy: { rollBack: 'default', percentage: 100 } },
    'failed, not-caused',
  ],
  [
    'counts them without the reports at the release',
    [works, failedBefore],
    { ...byDefault, hasBaseline: false },
    'failed, history-lost',
  ],
]);

function replaced(...states: readonly Partial<StoredEvidence>[]): Given {
  const evidence = states.map((each): StoredEvidence => ({
    state: 'working',
    count: 1,
    instances: [],
    ...each,
  }));
  return { bake, findings: [undefined], documents: [document({ evidence })] };
}

table('a replaced release', [
  ["keeps its evidence under the environment's default", [], { ...replaced({}), ...byDefault }, 'working'],
  [
    'keeps its evidence so far',
    [],
    { ...replaced({}), failedBefore: 1 },
    'working',
    { needsProof: false, failedBefore: 1 },
  ],
  ['is superseded in its first 3 s', [], { ...replaced({}), observedMs: 2_999 }, 'superseded'],
  ['is superseded before its bake', [], { ...replaced({}), bake: undefined }, 'superseded'],
  ['is superseded by a rollback', [], { ...replaced({}), isUndone: true }, 'superseded'],
  ['is superseded while work is suspect', [], { ...replaced({}), hasSuspicion: true }, 'superseded'],
  ['is superseded after a failure', [], replaced({}, { state: 'failed' }), 'superseded'],
  ['is superseded while an instance is pending', [], replaced({}, { state: 'pending' }), 'superseded'],
  ['is superseded after a crash', [], replaced({}, { state: 'untested', cause: 'crashed' }), 'superseded'],
]);

const lasts = (ms: number): object => ({ bake: { ms } });

table('the bake', [
  [
    'lasts a minute if the release can be rolled back',
    [works, unused],
    {},
    'pending',
    { bake: { ms: 60_000, beganAtMs: 10_000 } },
  ],
  ['lasts 3 s without a rollback policy', [works], never, 'pending', lasts(3_000)],
  [
    'lasts 3 s for a first release',
    [works],
    { documents: [document({ previous: '0' })] },
    'pending',
    lasts(3_000),
  ],
  [
    'lasts 3 s if only new processes use the values',
    [unused, result('n', { isNew: true })],
    {},
    'pending',
    lasts(3_000),
  ],
  ['lasts a minute if all processes are new', [result('n', { isNew: true })], {}, 'pending', lasts(60_000)],
  ['is skipped without instances', [], {}, 'untested', lasts(0)],
  ['awaits the next task', [], tasks, 'pending', lasts(60_000)],
  ['awaits no task without a rollback policy', [], { ...tasks, ...never }, 'untested', lasts(0)],
  ['ends at an explicit timeout', [works], { bake, ...timeout }, 'working', { needsFollowUp: true }],
  [
    'needs no follow-up for unused values',
    [unused],
    { bake, ...timeout },
    'untested',
    { needsFollowUp: false },
  ],
  [
    'restarts at a tolerated crash',
    [works, crash],
    baked,
    'pending',
    { bake: { beganAtMs: 59_000, isRestarted: true } },
  ],
  [
    'lasts a minute after a tolerated crash, also without a rollback',
    [works, crash],
    { ...never, bake: { ms: 3_000, beganAtMs: 0 }, observedMs: 5_000 },
    'pending',
    { bake: { ms: 60_000, beganAtMs: 4_000 } },
  ],
  ['restarts only once', [works, crash], { ...baked, bake: { ...bake, isRestarted: true } }, 'working'],
  [
    'does not restart for an instance that was failing',
    [works, { ...crash, before: 'failing' }],
    baked,
    'working',
  ],
]);

it('does not call a release baked that has timed out', () =>
  expect(isBaked(verdictRow(overdue))).toBe(false));

const endsAt = (endsAtMs: number): object => ({ deadline: { endsAtMs } });

table('the deadline', [
  ['moves while an instance restarts', [waits('restart')], overdue, 'pending', endsAt(120_000)],
  ['moves while an instance starts', [waits('start')], overdue, 'pending', endsAt(120_000)],
  [
    'stays for an instance that is no longer pending',
    [{ ...untested, cause: 'start' }],
    {},
    'pending',
    endsAt(60_000),
  ],
  [
    'stays 10 minutes after the last success',
    [waits('start')],
    { observedMs: 600_000 },
    'timed-out, not-caused',
  ],
  ['moves again after a success', [works, waits('start')], { observedMs: 600_000 }, 'pending'],
]);
