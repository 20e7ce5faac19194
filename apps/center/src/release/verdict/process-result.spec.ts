import { type CurrentRow, type GrayRow, type InstanceRow, preloadCapability } from '@conclave/config-model';
import { expect, it } from 'vitest';
import { type Report } from '../../fleet/instance/taken-releases.js';
import { nameOf } from '../../fleet/processes/identity.js';
import { type Removal } from '../../fleet/processes/lifecycle.js';
import { type ReplayedProcess } from '../../fleet/processes/report-replay.js';
import { expired, main, processAfter, releasedAt, report, running } from '../../testing/verdict-cases.js';
import { type ProcessResult, processResult } from './process-result.js';

type Circumstances = Partial<Parameters<typeof processResult>[2]>;
type Row = readonly [
  title: string,
  process: ReplayedProcess,
  expected: Partial<ProcessResult>,
  at?: Circumstances,
];

const current = { release: 2n, sha256: 'hash 2', extends: [] } as unknown as CurrentRow;
const inForce = new Map([[main, { current, gray: new Map() }]]);
const trial = { ...current, match: { instances: ['a'] }, trial: 'one' } as unknown as GrayRow;

function resultOf(process: ReplayedProcess, at?: Circumstances): ProcessResult | undefined {
  return processResult(process, main, { inForce, releasedAt, observedMs: 30_000, isOverdue: false, ...at });
}

const previous = (fields?: Partial<InstanceRow>): Report => report(running(1n), fields);
const working = (fields?: Partial<InstanceRow>): Report => report(running(2n), fields);
const withOutcome = (outcome: ReturnType<typeof running>['outcome'], fields?: Partial<InstanceRow>): Report =>
  report(running(2n, { outcome }), fields);
const original = (...events: readonly (Report | Removal)[]): ReplayedProcess =>
  processAfter('adopted', previous(), ...events);

const stopping = { stopping: true } as const;
const starting = { starting: true } as const;
const preload = { capabilities: [preloadCapability] };
const rejected = running(2n, { state: 'rejected', error: 'no URL' });
const late = previous({ restart: 'in-progress', health: { state: 'unknown', reason: 'late' } });
const failedHandler = { state: 'failed', cause: 'handler', reason: 'TypeError' } as const;
const inProgress = { state: 'in-progress', cause: 'handler' } as const;
const restartNeeded = { state: 'not-exercised', cause: 'restart-needed' } as const;
const early: Removal = { ...expired, endedBy: releasedAt - 1 };
const silent = { silent: [nameOf(previous().id)] };
const withOther = (other: ReturnType<typeof running>): Report =>
  working({
    namespaces: new Map([
      [main, running(2n)],
      ['shop/other', other],
    ]),
  });

const crashed = { presence: 'lost', state: 'failed', cause: 'crashed' } as const;
const missing = { ...crashed, cause: 'missing' } as const;
const left = { presence: 'left' } as const;
const earlier = { presence: 'crashed-earlier' } as const;

const rows: readonly Row[] = [
  ['works', original(working()), { presence: 'running', state: 'working', isUnused: false, isNew: false }],
  ['has started since the release', processAfter('reported', working()), { isNew: true }],
  ['has not received the release', original(), { state: 'pending', cause: 'not-received' }],
  ['is starting', original(withOutcome({ state: 'not-exercised', cause: 'start' })), { state: 'pending' }],
  ['restarts late', original(late), { state: 'pending', cause: 'restart', reason: 'late' }],
  ['crashes in a late restart', original(late, expired), { ...crashed, reason: undefined }],
  ['rejects the release', original(report(rejected)), { state: 'failed', reason: 'no URL', sources: [main] }],
  [
    'has a failed handler',
    original(withOutcome(failedHandler)),
    { state: 'failed', reason: 'TypeError', sources: undefined },
  ],
  [
    'reads none of the changed keys',
    original(withOutcome({ state: 'not-exercised', cause: 'unused' })),
    { isUnused: true },
  ],
  ['reads them only at a restart', original(withOutcome(restartNeeded)), { isUnused: true }],
  [
    'reads some of them at once',
    original(withOutcome({ ...restartNeeded, hasLiveChanges: true })),
    { isUnused: false },
  ],
  [
    'runs a trial',
    original(),
    { state: 'untested', cause: 'gray' },
    { inForce: new Map([[main, { current, gray: new Map([['trial:one', trial]]) }]]) },
  ],

  [
    'was stopping at the release',
    processAfter('adopted', previous(stopping)),
    { ...left, state: 'untested', cause: 'stop' },
  ],
  [
    'crashes after a first report with a stop',
    processAfter('reported', working(stopping), working(), expired),
    crashed,
  ],
  [
    'reports a failure with its stop',
    original(withOutcome(failedHandler, stopping)),
    { ...left, state: 'failed' },
  ],
  [
    'reports only a rejection with its stop',
    original(report(rejected, stopping)),
    { ...left, state: 'pending' },
  ],
  [
    'reports no namespace with its stop',
    original(working(), working({ ...stopping, namespaces: new Map() })),
    left,
  ],
  ['finishes', original(working(), working({ ...stopping, finished: true })), { presence: 'finished' }],
  ['stops', original(working(), working(stopping), expired), { ...left, state: 'working' }],

  ['reports a crash', original(working({ crashed: true })), { ...crashed, ageMs: 30_000 }, {}],
  ['reports a crash before it reports the release', original(previous({ crashed: true })), crashed],
  ['is silent for 20 s', original(working(), expired), crashed],
  ['is silent before it reports the release', original(expired), missing],
  [
    'has just become silent',
    original(working(), expired),
    { ...crashed, state: 'pending' },
    { observedMs: 19_000 },
  ],
  ['is silent at the deadline', original(working(), expired), crashed, { observedMs: 0, isOverdue: true }],

  ['loses its report too soon after the release', original(early), earlier],
  ['had received the release by then', original(working(), early), crashed],
  ['did not respond just before the release', original(expired), earlier, silent],
  ['only has the name of such a process', processAfter('reported', previous(), expired), missing, silent],
  ['had reported a crash at the release', processAfter('adopted', previous({ crashed: true })), earlier],

  ['crashes after a rejection', original(report(rejected), expired), { ...left, cause: 'rejected' }],
  [
    'crashes in a start that was under way',
    processAfter('adopted', previous(starting), working(starting), expired),
    left,
  ],
  ['crashes after such a start', processAfter('adopted', previous(starting), working(), expired), crashed],
  ['begins a start after the release', original(working(starting), expired), crashed],
  ['has only the preload', processAfter('adopted', previous(preload), expired), left],
  ['started earlier, but reported later', processAfter('reported', working(starting), expired), left],
  [
    'crashes in a start with the release',
    processAfter('reported', working({ ...starting, startedAt: releasedAt }), expired),
    crashed,
  ],
  ['crashes as a canary', original(withOther(running(5n, { gray: 'trial:one' })), expired), left],
  [
    'crashes in the handler of another release',
    original(withOther(running(5n, { outcome: inProgress })), expired),
    left,
  ],
  ['crashes in the handler of this release', original(withOutcome(inProgress), expired), crashed],
];

for (const [title, process, expected, at] of rows)
  it(`judges a process that ${title}`, () => expect(resultOf(process, at)).toMatchObject(expected));

it('has no result for a process that does not report the namespace', () => {
  expect(resultOf(original(working({ namespaces: new Map() })))).toBeUndefined();
});

it('has no result for an unsupported instance that reads the namespace as a base', () => {
  const child = { current: { ...current, extends: [{ app: 'shop', namespace: 'main' }] }, gray: new Map() };
  const older = working({ isUnsupported: true, namespaces: new Map([['shop/child', running(2n)]]) });
  expect(
    resultOf(original(older), { inForce: new Map([...inForce, ['shop/child', child]]) }),
  ).toBeUndefined();
});
