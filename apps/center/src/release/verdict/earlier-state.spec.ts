import { type AppliedRelease, type InstanceRow } from '@conclave/config-model';
import { expect, it } from 'vitest';
import { type StoredPast } from '../../fleet/verdict/stored-requests.js';
import { type EarlierDeath, type StoredDocument, type VerdictRow } from '../../fleet/verdict/verdict-row.js';
import {
  document,
  main,
  processAfter,
  releasedAt,
  report,
  result,
  running,
  verdictRow,
} from '../../testing/verdict-cases.js';
import { Pasts } from '../evidence/past.js';
import { withEarlierStates } from './earlier-state.js';
import { type EarlierState, type ProcessResult } from './process-result.js';

interface Given extends Pick<VerdictRow, 'earlierDeaths' | 'taskBuilds'> {
  readonly others?: readonly ProcessResult[];
  readonly pasts?: readonly StoredPast[];
  readonly stored?: Partial<StoredDocument>;
}

type Row = readonly [title: string, subject: ProcessResult, expected: EarlierState, given?: Given];

function original(
  own: Partial<AppliedRelease> = {},
  fields?: Partial<InstanceRow>,
  instance = 'a',
): ProcessResult {
  return result(instance, { process: processAfter('adopted', report(running(1n, own), fields, instance)) });
}

function withOther(outcome: AppliedRelease['outcome']): ProcessResult {
  return original(
    {},
    {
      namespaces: new Map([
        [main, running(1n)],
        ['shop/other', running(1n, { outcome })],
      ]),
    },
  );
}

function crash(instance: string, fields: Partial<EarlierDeath> = {}): EarlierDeath {
  return {
    app: 'shop',
    instance,
    ageMs: 10_000,
    wasUp: true,
    build: 'v1',
    startedAt: releasedAt - 20_000,
    ...fields,
  };
}

const failed = { state: 'failed', cause: 'handler' } as const;
const unhealthy = { health: { state: 'unhealthy' } } as const;
const young = original({}, { startedAt: releasedAt - 5_000 });
const newcomer = (fields: Partial<ProcessResult> = {}): ProcessResult =>
  result('n', { isNew: true, ...fields });
const starting = newcomer({ isStarting: true, build: 'incomplete' });
const others = [original()];
const gone = [result('a', { presence: 'left' })];
const twoCrashes = { earlierDeaths: [crash('x'), crash('y')] };
const tasks = { taskBuilds: [{ app: 'shop', build: 'v1' }] };
const longRun = { stored: { previousAt: 0 }, earlierDeaths: [crash('x', { startedAt: 0 })] };
const crashedEarlier = (instance: string, isStarting = false): ProcessResult =>
  result(instance, { presence: 'crashed-earlier', isStarting });

const rows: readonly Row[] = [
  ['worked with the previous release', original(), 'healthy'],
  ['was restarting for another namespace', withOther({ state: 'in-progress', cause: 'restart' }), 'healthy'],
  ['had not exercised it', original({ outcome: { state: 'not-exercised' } }), 'healthy'],
  [
    'awaited a health check',
    original({ outcome: { state: 'in-progress', cause: 'health-check' } }),
    'healthy',
  ],
  [
    'had no release yet',
    original({ release: 0n, state: 'missing' }),
    'healthy',
    { stored: { previous: '0' } },
  ],
  ['had failed with the previous release', original({ outcome: failed }, unhealthy), 'failed'],
  ['had failed with an older one', original({ release: 7n, outcome: failed }), 'failing'],
  ['had failed with a gray release', original({ gray: 'trial:one', outcome: failed }), 'failing'],
  ['had failed with another namespace', withOther(failed), 'failing'],
  ['was unhealthy', original({}, unhealthy), 'failing'],
  [
    'had failing work',
    original(),
    'failing',
    { pasts: [{ app: 'shop', instance: 'a', routes: [], isFailing: true }] },
  ],
  ['had a busy handler', withOther({ state: 'in-progress', cause: 'handler' }), 'unproven'],
  ['had a busy resource', withOther({ state: 'in-progress', cause: 'resource' }), 'unproven'],
  ['was starting', original({}, { starting: true }), 'unproven'],
  ['was stopping', original({}, { stopping: true }), 'unproven'],
  ['was restarting', original({ outcome: { state: 'in-progress', cause: 'restart' } }), 'unproven'],
  ['ran an older release', original({ release: 7n }), 'unproven'],
  ['ran a pinned file', original({ source: 'pinned' }), 'unproven'],

  ['outlived one crash', original(), 'healthy', { earlierDeaths: [crash('x')] }],
  ['outlived two crashes', original(), 'crashing', twoCrashes],
  [
    'outlived two crashes that were seen later',
    original(),
    'crashing',
    { others: [crashedEarlier('x'), crashedEarlier('y')] },
  ],
  [
    'outlived a crash and a failed start',
    original(),
    'healthy',
    { others: [crashedEarlier('x'), crashedEarlier('y', true)] },
  ],
  [
    'outlived two crashes of one instance',
    original(),
    'healthy',
    { earlierDeaths: [crash('x'), crash('x')] },
  ],
  [
    'outlived two crashes a minute apart',
    original(),
    'healthy',
    { earlierDeaths: [crash('x'), crash('y', { ageMs: 60_000 })] },
  ],
  [
    'outlived crashes of another app',
    original(),
    'healthy',
    { earlierDeaths: [crash('x'), crash('y', { app: 'blog' })] },
  ],
  ['started after a crash', young, 'crashing', { earlierDeaths: [crash('x')] }],
  [
    'started well before a crash',
    original({}, { startedAt: releasedAt - 30_000 }),
    'healthy',
    { earlierDeaths: [crash('x')] },
  ],
  [
    'has run for a minute since a crash',
    original({}, { startedAt: releasedAt - 60_000 }),
    'healthy',
    { earlierDeaths: [crash('x', { ageMs: 90_000 })] },
  ],
  ['started after the only crash of a long run', young, 'healthy', longRun],
  [
    'started after two such crashes',
    young,
    'crashing',
    { ...longRun, earlierDeaths: [...longRun.earlierDeaths, ...longRun.earlierDeaths] },
  ],
  [
    'started after a long start had failed',
    young,
    'crashing',
    { ...longRun, earlierDeaths: [crash('x', { startedAt: 0, wasUp: false })] },
  ],
  ['started after the only crash of a task', young, 'healthy', { ...tasks, earlierDeaths: [crash('x')] }],

  ['is new, and has a healthy build', newcomer(), 'healthy', { others }],
  ['is new, and has the build of a finished task', newcomer(), 'healthy', tasks],
  [
    "is new, and has the build of another app's task",
    newcomer(),
    'unproven',
    { taskBuilds: [{ app: 'blog', build: 'v1' }] },
  ],
  ['is new, and has a failing build', newcomer(), 'unproven', { others: [original({}, unhealthy)] }],
  ['is new, and has another build', newcomer({ build: 'v2' }), 'unproven', { others: gone }],
  [
    'succeeds an unhealthy process',
    newcomer(),
    'failing',
    { others: [...others, original({}, unhealthy, 'n')] },
  ],
  ['succeeds a crashed process', newcomer(), 'crashing', { others, earlierDeaths: [crash('n')] }],
  ['is new after two crashes', newcomer(), 'crashing', twoCrashes],
  ['is new after one crash', newcomer(), 'unproven', { others, earlierDeaths: [crash('x')] }],
  ['starts in the place of a healthy process', starting, 'healthy', { others: gone }],
  ['starts in a fleet of tasks', starting, 'healthy', tasks],
  ['starts next to running processes', starting, 'unproven', { ...tasks, others }],
  ['starts alone', starting, 'unproven'],
];

for (const [title, subject, expected, { others = [], pasts, stored, ...fields } = {}] of rows)
  it(`calls a process ${expected} that ${title}`, () => {
    const before = { row: verdictRow(fields), document: document(stored), pasts: new Pasts(pasts) };
    const all = withEarlierStates([...others, subject], before);
    expect(all.filter(({ process }) => process === subject.process)).toMatchObject([{ before: expected }]);
  });
