import { describe, expect, it } from 'vitest';
import { processOf } from '../../fleet/processes/identity.js';
import {
  app,
  applied,
  bakeMs,
  buildIdOf,
  canary,
  deadlineMs,
  decided,
  finding,
  type Given,
  idOf,
  now,
  pending,
  stepBeganAt,
} from '../../testing/rollout-cases.js';
import { type Reader } from './readers.js';
import { type RolloutRow } from './rollout-row.js';
import { initialMemory } from './situation.js';
import { serversFirst } from './tasks.js';

type Row = readonly [title: string, given: Given, action: string, state?: object];

function table(topic: string, rows: readonly Row[]): void {
  describe(topic, () => {
    for (const [title, given, action, state] of rows)
      it(title, () => expect(decided(given)).toMatchObject({ action, ...(state && { state }) }));
  });
}

const unhealthy = { health: { state: 'unhealthy', reason: 'no database' } } as const;
const stopping = { isStopping: true };
const young = { startedAt: now - 1_000 };
const task = { ...young, build: 'task' };
const late = { stalledMs: deadlineMs };
const held = { hold: { reason: 'driver-changed', leftMs: 5_000 } } as const;
const holdEnds = { hold: { reason: 'driver-changed', leftMs: 1_000 } } as const;
const noneFailing = { alreadyFailing: new Set<string>() };
const two = { cohort: [canary('a'), canary('c')] };
const replacement = { isReplacement: true } as const;
const foreign = { isTrusted: false };

function withCanary(fields: Partial<Reader>, ...others: readonly Reader[]): Given {
  return { readers: [applied('a', fields), ...others] };
}

table('failures', [
  ['a healthy canary bakes', {}, 'bake', { canaries: 'a', bakedMs: 11_000 }],
  [
    'a rejection aborts',
    withCanary({ content: 'rejected', error: 'no URL' }),
    'abort: rejected a',
    { detail: 'no URL' },
  ],
  [
    'a rejection aborts during an outage',
    { ...withCanary({ content: 'rejected' }), isLive: false },
    'abort: rejected a',
  ],
  [
    'a rejection aborts after a stop',
    { ...withCanary({ content: 'rejected' }), exits: { a: {} } },
    'abort: rejected a',
  ],
  [
    'server errors abort during a hold',
    { findings: [finding('server-errors')], memory: held },
    'abort: server-errors a',
  ],
  [
    'a finding about all canaries names none',
    { findings: [finding('server-errors', '')] },
    'abort: server-errors',
  ],
  ['an unhealthy canary aborts', withCanary(unhealthy), 'abort: unhealthy a', { detail: 'no database' }],
  [
    'an unhealthy canary aborts a paused rollout',
    { ...withCanary(unhealthy), progress: { pause: { code: 'user' } } },
    'abort: unhealthy a',
  ],
  ['a failed job aborts', withCanary({ ...unhealthy, failure: 'job' }), 'abort: handler-failed a'],
  ['a restart aborts', withCanary(young), 'abort: restarted a'],
  ['an older report is only a lagging view', withCanary({ startedAt: 1 }), 'wait', { canaries: 'a' }],
  ['an absence of 29 s is awaited', { readers: [], absentMs: { a: 28_000 } }, 'wait', { bakedMs: 10_000 }],
  ['an absence of 30 s aborts', { readers: [], absentMs: { a: 29_000 } }, 'abort: absent a'],
  [
    'a crash after a stop aborts',
    {
      readers: [applied('a'), applied('c', young)],
      memory: { leavers: [canary('c')] },
      hasCrashed: () => true,
    },
    'abort: restarted c',
  ],
  [
    'a crashed leaver returns to the cohort once',
    { memory: { leavers: [canary('c'), canary('d')] }, hasCrashed: (process) => process === idOf('c') },
    'wait',
    { canaries: 'a c', leavers: [canary('d')] },
  ],
]);

const outage = { readers: [applied('a', unhealthy), pending('b', unhealthy)], fleet: noneFailing };
const crashes = { readers: [applied('a', young)], fleet: { outsiders: new Set([idOf('b')]) } };

table('fleet-wide failures', [
  ['a shared failure begins a hold', outage, 'hold: fleet-failing', { holdMs: 30_000, stalledMs: 30_000 }],
  ['a shared failure aborts at the deadline', { ...outage, memory: late }, 'abort: unhealthy a'],
  [
    'a failed job can be shared',
    { ...outage, ...withCanary({ ...unhealthy, failure: 'job' }, pending('b', unhealthy)) },
    'hold: fleet-failing',
  ],
  [
    'a failed handler cannot',
    { ...outage, ...withCanary({ ...unhealthy, failure: 'handler' }, pending('b', unhealthy)) },
    'abort: handler-failed a',
  ],
  [
    'a failed resource cannot',
    { ...outage, ...withCanary({ ...unhealthy, failure: 'resource' }, pending('b', unhealthy)) },
    'abort: handler-failed a',
  ],
  [
    'a failure of a third of the others is not shared',
    { ...outage, readers: [...outage.readers, pending('c'), pending('d')] },
    'abort: unhealthy a',
  ],
  [
    'instances that were already failing excuse nothing',
    { ...outage, fleet: { alreadyFailing: new Set([idOf('b')]) } },
    'abort: unhealthy a',
  ],
  [
    'they are noted at the first decision',
    withCanary({}, pending('b', unhealthy)),
    'bake',
    { fleet: { alreadyFailing: new Set([idOf('b')]) } },
  ],
  ['they are not noted if a canary is failing too', { ...outage, fleet: {} }, 'hold: fleet-failing'],
  [
    'another app excuses nothing',
    { ...outage, ...withCanary(unhealthy, pending('b', { ...unhealthy, isOwnApp: false })) },
    'abort: unhealthy a',
  ],
  ['a crash outside the cohort excuses a crash', crashes, 'hold: fleet-failing'],
  ['a stop outside the cohort does not', { ...crashes, exits: { b: {} } }, 'abort: restarted a'],
  ['a running instance does not', { ...crashes, ...withCanary(young, pending('b')) }, 'abort: restarted a'],
  [
    'a crash of a minute ago does not',
    { ...crashes, fleet: { crashAgesMs: [59_000] } },
    'abort: restarted a',
  ],
  [
    'a shared failure does not excuse a crash',
    { ...outage, progress: two, readers: [...outage.readers, applied('c', young)] },
    'abort: restarted c',
  ],
]);

table('holds', [
  [
    'an outage of the store begins one',
    { ...withCanary(unhealthy), isLive: false },
    'hold: store-outage',
    { holdMs: 30_000 },
  ],
  [
    'it continues despite a failure',
    { ...withCanary(unhealthy), memory: held },
    'hold: driver-changed',
    { holdMs: 4_000 },
  ],
  [
    'it ends after its time',
    { memory: holdEnds, progress: { hold: 'driver-changed' } },
    'bake',
    { holdMs: undefined },
  ],
  ['a failure aborts at its end', { ...withCanary(unhealthy), memory: holdEnds }, 'abort: unhealthy a'],
  [
    'a canary that has restarted meanwhile counts as stopped',
    { ...withCanary(young), memory: holdEnds },
    'wait',
    { replacements: 1 },
  ],
  ['a missing canary counts as stopped', { readers: [], memory: holdEnds }, 'wait', { replacements: 1 }],
  [
    "another app's lost canary does not",
    { ...withCanary(young), memory: holdEnds, progress: { cohort: [canary('a', foreign)] } },
    'pause: lost a',
  ],
]);

table('canaries that return', [
  [
    'a short absence restarts the bake',
    { absentMs: { a: 4_000 } },
    'bake',
    { bakedMs: 1_000, storedBakedMs: 0 },
  ],
  ['an absence of 5 s pauses', { absentMs: { a: 5_000 } }, 'pause: returned a'],
  [
    'an earlier pause stays',
    { absentMs: { a: 5_000 }, progress: { pause: { code: 'user' } } },
    'pause: user',
  ],
  [
    'an outage explains the absence',
    { absentMs: { a: 5_000 }, isLive: false },
    'hold: store-outage',
    { bakedMs: 0 },
  ],
  [
    'so does the hold after an outage',
    { absentMs: { a: 5_000 }, memory: { hold: { reason: 'store-outage', leftMs: 5_000 } } },
    'hold: store-outage',
  ],
  ['a stop is no return', { absentMs: { a: 5_000 }, ...withCanary(stopping) }, 'wait'],
]);

const stoppedAgain = { cohort: [canary('a', replacement)], replacements: 1, stoppedReplacements: 1 };

table('canaries that leave', [
  [
    'another replacement is no survivor',
    {
      ...withCanary(stopping, applied('c')),
      progress: { ...stoppedAgain, cohort: [...stoppedAgain.cohort, canary('c', replacement)] },
    },
    'abort: no-survivor',
  ],
  [
    'a stop restarts the bake, and selects no running instance',
    withCanary(stopping, pending('b')),
    'wait',
    { canaries: '', bakedMs: 0, replacements: 1, stoppedReplacements: 0, leavers: [canary('a')] },
  ],
  [
    'a stop counts after its report has gone',
    { readers: [], exits: { a: { isFinished: false } } },
    'wait',
    { replacements: 1, unexplained: undefined },
  ],
  ['a trial counts as a stop', withCanary({ content: 'blocked' }), 'wait', { replacements: 1 }],
  [
    'a new instance replaces it',
    withCanary(stopping, pending('b', young)),
    'wait',
    { cohort: [canary('b', { ...young, ...replacement })] },
  ],
  [
    'a new instance of another app does not replace it',
    withCanary(stopping, pending('b', { ...young, app: 'blog', isOwnApp: false })),
    'wait',
    { canaries: '', stoppedApps: ['shop'] },
  ],
  [
    "another app's canary does not bake for it",
    { progress: { replacements: 1, stoppedApps: ['blog'] } },
    'wait',
  ],
  [
    "after an exit like a task's, a new server of that app joins the canary of another",
    {
      readers: [applied('a', { app: 'blog', isOwnApp: false }), pending('b', young)],
      progress: { cohort: [canary('a', { app: 'blog', isTrusted: false })] },
      memory: { finishStep: 0, leavers: [canary('c')] },
    },
    'wait',
    { canaries: 'a b' },
  ],
  [
    'the others stay',
    { ...withCanary(stopping, applied('c')), progress: two },
    'wait',
    { canaries: 'c', replacements: 1 },
  ],
  [
    'one stopped replacement is replaced',
    { ...withCanary(stopping), progress: { ...stoppedAgain, stoppedReplacements: 0 } },
    'wait',
  ],
  ['a second one aborts', { ...withCanary(stopping), progress: stoppedAgain }, 'abort: no-survivor'],
  [
    'an earlier canary prevents that',
    {
      ...withCanary(stopping, applied('c')),
      progress: { ...stoppedAgain, cohort: [...stoppedAgain.cohort, canary('c')] },
    },
    'wait',
  ],
  [
    'earlier stops abort nothing by themselves',
    { progress: { ...stoppedAgain, stoppedReplacements: 2, replacements: 9 } },
    'bake',
  ],
  [
    'five replacements of one canary continue',
    { ...withCanary(stopping), progress: { replacements: 4 } },
    'wait',
  ],
  ['a sixth pauses', { ...withCanary(stopping), progress: { replacements: 5 } }, 'pause: unstable'],
  [
    "another app's lost canary pauses",
    { ...withCanary(young), progress: { cohort: [canary('a', foreign)] } },
    'pause: lost a',
    { canaries: '', replacements: 0 },
  ],
]);

const worse = { findings: [finding('client-errors')] };
const undecided = { pause: { code: 'client-errors' } } as const;

table('pauses', [
  ['worse requests pause', worse, 'pause: client-errors a'],
  [
    "they replace a user's pause",
    { ...worse, progress: { pause: { code: 'user' } } },
    'pause: client-errors a',
  ],
  ['they replace no other pause', { ...worse, progress: { pause: { code: 'unstable' } } }, 'pause: unstable'],
  ['their pause counts its time', { progress: undecided }, 'pause: client-errors', { undecidedMs: 1_000 }],
  [
    'their pause aborts at the deadline',
    { progress: undecided, memory: { undecidedMs: deadlineMs } },
    'abort: undecided',
  ],
  [
    "a user's pause has no deadline",
    { progress: { pause: { code: 'user' } }, memory: { undecidedMs: deadlineMs } },
    'pause: user',
    { bakedMs: 10_000 },
  ],
]);

const restartOnly = { cohort: [], restartApps: [app] };
const wrapper = { canRestart: true, content: 'pending' } as const;

table('changes that need a restart', [
  [
    'a canary that awaits one is dropped',
    { ...withCanary({ awaitsRestart: true }, applied('c')), progress: two },
    'wait',
    { canaries: 'c', bakedMs: 0, restartApps: [app] },
  ],
  [
    'a canary that restarts its application is awaited instead',
    withCanary({ awaitsRestart: true, canRestart: true }),
    'wait',
    { canaries: 'a', stalledMs: 1_000 },
  ],
  [
    'an instance outside the cohort changes nothing',
    withCanary({}, applied('b', { awaitsRestart: true })),
    'bake',
  ],
  ['the rollout pauses if no instance can restart', { progress: restartOnly }, 'pause: restart-needed'],
  ['it continues with a canary', { progress: { restartApps: [app] } }, 'bake'],
  ['it awaits a replacement', { progress: { ...restartOnly, replacements: 1 } }, 'wait'],
  ['it waits without any instance', { progress: restartOnly, readers: [] }, 'wait'],
  [
    'it selects a wrapper, also of another app',
    { progress: restartOnly, readers: [pending('b'), applied('c', { ...wrapper, isOwnApp: false })] },
    'wait',
    { canaries: 'c' },
  ],
  [
    'it waits for a failing wrapper',
    { progress: restartOnly, readers: [pending('b'), applied('c', { ...wrapper, ...unhealthy })] },
    'wait',
    { canaries: '' },
  ],
  [
    "it does not wait for another app's failing wrapper",
    {
      progress: restartOnly,
      readers: [pending('b'), applied('c', { ...wrapper, ...unhealthy, isOwnApp: false })],
    },
    'pause: restart-needed',
  ],
  [
    'it waits for a crashed wrapper',
    { progress: restartOnly, recentCrashes: () => [applied('c', wrapper)] },
    'wait',
  ],
  [
    'unaffected builds need no restart',
    { progress: { cohort: [], unaffectedBuilds: [buildIdOf('v1')] } },
    'wait',
  ],
]);

const leader = pending('b', { isLeader: true });
const lastStep = { plan: { steps: ['1'] } };

table('selection', [
  ['a canary that has had the change has no successor', { readers: [pending('a')] }, 'wait', { awaited: 0 }],
  [
    'a step adds instances, and waits for them',
    { progress: { step: 1 } },
    'wait',
    { cohort: [canary('a'), canary('b')], stalledMs: 1_000, replacing: '' },
  ],
  [
    'the last step adds the leaders',
    { ...lastStep, ...withCanary({}, leader) },
    'wait',
    { canaries: 'a b', hasLeaders: true },
  ],
  [
    'it does so only once',
    { ...lastStep, ...withCanary({}, leader), progress: { hasLeaders: true } },
    'bake',
  ],
  ['it waits for a leader to appear', lastStep, 'bake', { hasLeaders: undefined }],
  [
    'it adds no leader after a stop',
    { ...lastStep, ...withCanary({}, { ...leader, ...young }), progress: { replacements: 1 } },
    'bake',
  ],
  ['an earlier step adds no leader', withCanary({}, leader), 'bake'],
  [
    'a replaced process passes its place to its successor',
    { ...withCanary(young), memory: { selections: new Map([[idOf('a'), now]]) } },
    'bake',
    { cohort: [canary('a', young)] },
  ],
  [
    'a restart after the selection aborts',
    { ...withCanary(young), memory: { selections: new Map([[idOf('a'), stepBeganAt]]) } },
    'abort: restarted a',
  ],
  [
    'a canary keeps that chance until it has the change',
    {
      readers: [pending('a'), applied('c')],
      progress: two,
      memory: {
        selections: new Map([
          [idOf('a'), now],
          [idOf('c'), now],
        ]),
      },
    },
    'wait',
    { selections: new Map([[idOf('a'), now]]) },
  ],
]);

const replacing = { step: 1, replacements: 1 };

table('deadlines', [
  [
    'a step does not wait for a starting instance',
    { ...withCanary({}, pending('b', { isStarting: true })), progress: { step: 1 } },
    'bake',
  ],
  ['a lagging canary is awaited', { readers: [pending('a')] }, 'wait', { stalledMs: 1_000, bakedMs: 10_000 }],
  ['it aborts at the deadline', { readers: [pending('a')], memory: late }, 'abort: not-applied a'],
  [
    'another instance does not postpone that',
    { readers: [pending('a'), pending('b')], progress: { step: 1 }, memory: late },
    'abort: not-applied a',
  ],
  [
    'a first canary is selected even then',
    { progress: { cohort: [] }, memory: late },
    'wait',
    { canaries: 'a' },
  ],
  [
    'so is a replacement',
    { readers: [pending('a'), pending('b', young)], progress: replacing, memory: late },
    'wait',
    { canaries: 'a b' },
  ],
  ['a missing replacement is awaited', { progress: replacing }, 'wait', { canaries: 'a' }],
  ['it pauses at the deadline', { progress: replacing, memory: late }, 'pause: no-replacement'],
  [
    'a step without any instance aborts',
    { readers: [], progress: { cohort: [] }, memory: late },
    'abort: empty',
  ],
]);

const usual = { usualMs: 2_000 };
const taskEnds = { ...usual, progress: two, exits: { c: {} } };
const onlyTask = { ...usual, readers: [], exits: { a: {} } };
const tested = { ...usual, progress: { cohort: [] }, memory: { taskStep: 0 } };
const runningTask = { ...usual, progress: { cohort: [canary('a'), canary('t', young)] } };
const unexplained = (lifetimeMs: number): Given['progress'] => ({
  cohort: [],
  replacements: 1,
  unexplainedExits: [{ build: buildIdOf('task'), count: 1, lifetimeMs }],
});

table('tasks', [
  [
    'a finished task restarts no bake',
    taskEnds,
    'bake',
    { canaries: 'a', bakedMs: 11_000, taskStep: 0, finishStep: 0 },
  ],
  ['without one, the step has no such marks', usual, 'bake', { taskStep: undefined, finishStep: undefined }],
  [
    'an unknown exit counts as a stop',
    { progress: two, exits: { c: {} } },
    'wait',
    { replacements: 1, unexplained: 1 },
  ],
  [
    'so does a much longer run',
    { ...taskEnds, exits: { c: { lifetimeMs: 9_001 } } },
    'wait',
    { replacements: 1 },
  ],
  [
    'so does a failed job',
    { ...taskEnds, exits: { c: { last: applied('c', { failure: 'job' }) } } },
    'wait',
    { replacements: 1, unexplained: undefined },
  ],
  [
    'so does a rejection',
    { ...taskEnds, exits: { c: { last: applied('c', { content: 'rejected' }) } } },
    'wait',
    { replacements: 1 },
  ],
  [
    'so does a failed health check',
    { ...taskEnds, exits: { c: { last: applied('c', unhealthy) } } },
    'wait',
    { replacements: 1 },
  ],
  [
    'so does the exit of a build whose server has exited',
    { ...taskEnds, progress: { ...unexplained(100_000), ...two } },
    'wait',
    { replacements: 2 },
  ],
  [
    "another build's exit does not matter",
    { ...taskEnds, progress: { ...two, unexplainedExits: [{ build: 'other', count: 1, lifetimeMs: 1 }] } },
    'bake',
  ],
  [
    'an exit needs no replacement once it is usual',
    { ...usual, progress: unexplained(2_000) },
    'wait',
    { replacements: 0, unexplained: 0 },
  ],
  [
    'no running server takes its place, because the canary may have been a young server',
    { ...usual, progress: unexplained(2_000) },
    'wait',
    { canaries: '', finishStep: 0 },
  ],
  [
    'other exits stay unexplained',
    {
      ...usual,
      progress: {
        ...unexplained(2_000),
        unexplainedExits: [
          { build: 'other', count: 1, lifetimeMs: 1 },
          ...unexplained(2_000)!.unexplainedExits!,
        ],
      },
    },
    'wait',
    { unexplained: 1 },
  ],
  [
    'the next process runs without the change, to explain an exit',
    { readers: [pending('t', task)], progress: unexplained(2_000) },
    'wait',
    { canaries: '' },
  ],
  [
    'it is selected when it outlives that exit',
    { readers: [pending('t', { ...task, startedAt: now - 10_000 })], progress: unexplained(2_000) },
    'wait',
    { canaries: 't' },
  ],
  [
    'it is selected at once after a long run',
    { readers: [pending('t', task)], progress: unexplained(61_000) },
    'wait',
    { canaries: 't' },
  ],
  ['a task tests the change for a fleet of tasks', onlyTask, 'bake'],
  ['a signalled task does not', { ...onlyTask, exits: { a: { isFinished: false } } }, 'wait'],
  ['a very short run does not', { ...onlyTask, exits: { a: { lifetimeMs: 900 } } }, 'wait'],
  ['a task without the change does not', { ...onlyTask, exits: { a: { last: pending('a') } } }, 'wait'],
  [
    'a task with startup values does not',
    { ...onlyTask, exits: { a: { last: applied('a', { awaitsRestart: true }) } } },
    'wait',
  ],
  [
    'a task does not test it for servers, which must be new afterwards',
    { ...onlyTask, readers: [pending('b')] },
    'wait',
    { canaries: '' },
  ],
  [
    'without a new server, the rollout pauses',
    { ...onlyTask, readers: [pending('b')], memory: late },
    'pause: no-replacement',
    { finishStep: undefined },
  ],
  [
    'a young server is selected instead of a task',
    { ...tested, readers: [pending('b', young), pending('a', task)] },
    'wait',
    { canaries: 'b' },
  ],
  ['a failing server does not count', { ...tested, readers: [pending('b', unhealthy)] }, 'bake'],
  [
    'a task does not test it for a stopped server',
    { ...tested, readers: [], progress: { cohort: [], replacements: 1 } },
    'wait',
  ],
  [
    'a task from before the step must finish first',
    { ...tested, readers: [pending('t', task)], stepBeganAt: now },
    'wait',
  ],
  [
    'unless it is a canary',
    {
      ...tested,
      readers: [applied('t', task)],
      stepBeganAt: now,
      progress: { cohort: [canary('t', young)] },
    },
    'bake',
  ],
  ['a new task joins the bake', { ...tested, readers: [pending('t', task)] }, 'bake', { canaries: 't' }],
  [
    'a fleet of tasks gets a first canary',
    { ...tested, memory: { bakedMs: bakeMs }, readers: [pending('t', task)] },
    'wait',
    { canaries: 't' },
  ],
  [
    'a task joins servers',
    { ...usual, ...withCanary({}, pending('t', task)), progress: { step: 1 } },
    'bake',
    { canaries: 'a t' },
  ],
  [
    'no task joins at the end of the bake',
    { ...usual, ...withCanary({}, pending('t', task)), progress: { step: 1 }, memory: { bakedMs: bakeMs } },
    'confirm',
    { canaries: 'a' },
  ],
  [
    'no task joins after a stop',
    { ...usual, ...withCanary({}, pending('t', task)), progress: replacing },
    'bake',
    { canaries: 'a' },
  ],
  ['a starting task delays no bake', { ...runningTask, ...withCanary({}, pending('t', task)) }, 'bake'],
  [
    'it delays the end of the bake',
    { ...runningTask, ...withCanary({}, pending('t', task)), memory: { bakedMs: bakeMs } },
    'wait',
  ],
  [
    'a missing task delays the bake',
    { ...runningTask, ...withCanary({}, applied('t', { ...task, content: 'blocked' })) },
    'wait',
  ],
  [
    'a running task is awaited beyond the deadline',
    { ...usual, readers: [applied('t', task)], progress: { cohort: [canary('t', young)] }, memory: late },
    'wait',
  ],
]);

const baked = { memory: { bakedMs: bakeMs } };
const confirmed = { ...baked, isConfirmed: true };
const silent = { ...confirmed, outstanding: { silent: applied('a') } };

table('the bake', [
  [
    'time counts only between two healthy decisions',
    { memory: { wasHealthy: false } },
    'bake',
    { bakedMs: 10_000 },
  ],
  ['a short time is not stored', {}, 'bake', { storedBakedMs: 10_000 }],
  ['a twentieth of the bake is', { elapsedMs: 3_000 }, 'bake', { storedBakedMs: 13_000 }],
  [
    'another release restarts it',
    { progress: { surroundings: 'earlier' } },
    'bake',
    { bakedMs: 0, storedBakedMs: 0, surroundings: 'same' },
  ],
  ['its end waits for signs of life', baked, 'confirm'],
  ['its end waits for counts', { ...confirmed, outstanding: {} }, 'confirm', { stalledMs: 0 }],
  ['a silent canary is awaited', silent, 'confirm', { stalledMs: 1_000 }],
  ['it pauses at the deadline', { ...silent, memory: { ...baked.memory, ...late } }, 'pause: no-counts a'],
  [
    'the next step follows',
    { ...confirmed, progress: stoppedAgain },
    'wait',
    { step: 1, bakedMs: 0, stepBeganAt: now, replacements: 0, cohort: [{ isReplacement: undefined }] },
  ],
  ['the last step promotes', { ...confirmed, ...lastStep }, 'promote'],
  [
    'a gray release waits instead',
    { ...confirmed, plan: { steps: ['1'], manual: true } },
    'bake',
    { storedBakedMs: bakeMs },
  ],
  [
    'it needs no further signs of life',
    { ...baked, plan: { steps: ['1'], manual: true }, progress: { bakedMs: bakeMs } },
    'bake',
  ],
]);

describe('the first cohort', () => {
  const tasks = { exits: new Map(), lifetimesOf: () => [2_000] };
  const progress = { step: 0, cohort: [], bakedMs: 0, replacements: 0 };
  const targeted = (...readers: readonly Reader[]): readonly boolean[] =>
    serversFirst(readers, tasks, progress, now).map(({ isTargeted }) => isTargeted);

  it('has no task next to a server', () =>
    expect(targeted(pending('b'), pending('t', task))).toEqual([true, false]));
  it('has tasks without a server', () => expect(targeted(pending('t', task))).toEqual([true]));
});

describe('a new driver', () => {
  const row = {
    startedAt: stepBeganAt,
    progress: { bakedMs: 0, cohort: [canary('a')] },
  } as unknown as RolloutRow;

  it('begins with a hold after a takeover', () => {
    const { hold, selections } = initialMemory(row, true);
    expect([hold, selections]).toEqual([{ reason: 'driver-changed', leftMs: 30_000 }, new Map()]);
  });

  it('knows when a new rollout has selected its canaries', () => {
    const { hold, selections } = initialMemory(row, false);
    expect([hold, selections]).toEqual([undefined, new Map([[processOf(canary('a')), stepBeganAt]])]);
  });
});
