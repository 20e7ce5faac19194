import { type Rollout, type Verdict, type WorkFinding } from '@conclave/center-api';
import { describe, expect, it } from 'vitest';
import { variablesPath } from '../app/variables.js';
import {
  emptyHistory,
  type Exchange,
  type Exit,
  type History,
  type Release,
  type Row,
  type RowKind,
} from '../history.js';
import { checkHistory } from './check-history.js';

type Case = readonly [title: string, history: Partial<History>, ...problems: string[]];

function row(process: string, kind: RowKind, at: number, subject: string | number = ''): Row {
  return { process, kind, at, subject: String(subject), role: process === 'web' ? 'web' : 'worker' };
}

const kill = (process: string, at: number): Partial<History> => ({ kills: [{ process, at }] });

const outage = (process: string, at: number, to: number): Partial<History> => ({
  ...kill(process, at),
  outages: [{ from: 50, to }],
});

/** The processes `a`, `b` and `web` have started at 0. */
function check(cases: readonly Case[]): void {
  for (const [title, { rows = [], ...rest }, ...problems] of cases)
    it(title, () => {
      const starts = ['a', 'b', 'web'].map((process) => row(process, 'started', 0));
      const findings = checkHistory({ ...emptyHistory(), ...rest, rows: [...starts, ...rows] });
      expect(findings.map(({ problem }) => problem)).toEqual(problems);
    });
}

describe('requests', () => {
  const response = (status: number, fields: Partial<Exchange> = {}): Partial<History> => ({
    exchanges: [
      {
        method: 'POST',
        path: '/payments/1',
        startedAt: 90,
        endedAt: 100,
        process: 'a',
        status,
        body: '',
        ...fields,
      },
    ],
  });
  const unserved = response(503, { process: undefined });
  const failed = 'a request failed';
  check([
    ['a payment with its row', { ...response(201), rows: [row('a', 'unlocking', 90, '/payments/1')] }],
    [
      'a payment without its row',
      { ...response(201), rows: [row('a', 'unlocking', 90, '/payments/2')] },
      'a confirmed payment has no row',
    ],
    [
      'a 500 during a stop',
      { ...response(500), rows: [row('a', 'stopping', 50)] },
      `${failed} during a graceful shutdown`,
    ],
    ['a connection that a kill closed', { ...response(502), ...kill('a', 99) }],
    ['a connection that closed before the kill', { ...response(502), ...kill('a', 101) }, failed],
    [
      'a connection that closed at the kill of another process',
      { ...response(502), ...kill('b', 99) },
      failed,
    ],
    ['a 500 from a killed process', { ...response(500), ...kill('a', 99) }, failed],
    ['no process to accept it', { ...response(503, { process: undefined }), ...kill('a', 99) }, failed],
    ['no process during an outage', { ...unserved, ...outage('a', 99, 101) }],
    ['no process before the first crash', { ...unserved, ...outage('a', 101, 102) }, failed],
    ['no process after an outage', { ...unserved, ...outage('a', 98, 99) }, failed],
    ['a 503 from a process during an outage', { ...response(503), ...outage('a', 99, 101) }, failed],
  ]);
});

describe.each([
  ['lock holders', 'locked', 'unlocking'],
  ['leaders', 'elected', 'deposed'],
] as const)('%s', (name, begin, end) => {
  const [first, second] = [row('a', begin, 10, 1), row('b', begin, 20, 2)];
  const overlap = `${name} overlapped`;
  check([
    ['in turns', { rows: [first, row('a', end, 20, 1), second] }],
    ['an end after the next beginning', { rows: [first, second, row('a', end, 20, 1)] }, overlap],
    ['two in one process', { rows: [first, row('a', begin, 20, 2)] }, overlap],
    ['the end of another turn', { rows: [first, row('a', end, 15, 0), second] }, overlap],
    [
      'a successor after a failed start',
      { rows: [row('c', begin, 10), second], crashes: [{ process: 'c', at: 15 }] },
    ],
    [
      'a successor before a failed start',
      { rows: [row('c', begin, 10), second], crashes: [{ process: 'c', at: 25 }] },
      overlap,
    ],
    ['a successor after a kill', { rows: [first, second], ...kill('a', 15) }],
    ['a successor before a kill', { rows: [first, second], ...kill('a', 25) }, overlap],
    ['a successor after the kill of another process', { rows: [first, second], ...kill('web', 15) }, overlap],
  ]);
});

describe('jobs', () => {
  const due = 10_000;
  const run = (process: string, at = due): Row[] => [
    row(process, 'run-began', at + 50, at),
    row(process, 'run-ended', at + 250, at),
  ];
  const [began] = run('a');
  const tick = row('a', 'tick', due + 5);
  const missed = 'a scheduled time did not run';
  const misplaced = 'an HTTP-only process took background work';
  check([
    ['one run', { rows: [tick, ...run('b')] }],
    [
      'two runs, despite a kill',
      { rows: [began, ...run('b')], ...kill('a', due + 60) },
      'a scheduled time ran twice',
    ],
    [
      'a run before the start',
      { rows: [...run('c'), row('c', 'started', due + 60)] },
      'a starting process claimed a run',
    ],
    ['a run that was due before the stop', { rows: [row('a', 'stopping', due + 1), ...run('a')] }],
    [
      'a run that was due after the stop',
      { rows: [row('a', 'stopping', due - 1), ...run('a')] },
      'a stopping process claimed a run',
    ],
    ['a run that a kill interrupted', { rows: [began], ...kill('a', due + 60) }],
    ['a run that a stop interrupted', { rows: [began, row('a', 'stopping', due + 60)] }, 'a run did not end'],
    ['a run on the HTTP-only process', { rows: run('web') }, misplaced],
    ['a leadership of the HTTP-only process', { rows: [row('web', 'elected', due)] }, misplaced],
    ['no run on two workers', { rows: [tick, row('b', 'tick', due + 9)] }, missed],
    ['no run after a late timer', { rows: [row('a', 'tick', due + 1_900)] }],
    ['no run without a worker', { rows: [row('web', 'tick', due)] }],
    ['no run just after a start', { rows: [row('c', 'started', due - 10), row('c', 'tick', due)] }],
    ['no run just before a stop', { rows: [tick, row('a', 'stopping', due + 10)] }],
    ['no run just before a kill', { rows: [tick], ...kill('b', due + 10) }],
    ['no run after a kill', { rows: [tick], ...kill('b', due - 10) }, missed],
    ['no run long before a kill', { rows: [tick], ...kill('b', due + 6_000) }, missed],
    ['no run before a kill of the HTTP-only process', { rows: [tick], ...kill('web', due + 10) }, missed],
    [
      'no run, but a later one of the killed worker',
      { rows: [tick, ...run('b', due + 2_000)], ...kill('b', due + 3_000) },
      missed,
    ],
  ]);
});

describe('releases', () => {
  const release = (
    isHarmless: boolean,
    status: number,
    current: string,
    readings: Release['readings'] = {},
  ): Partial<History> => ({
    releases: [
      {
        key: 'TOPIC',
        value: 'new',
        previous: 'old',
        endedAt: 0,
        output: '',
        isHarmless,
        status,
        current,
        readings,
      },
    ],
  });
  const reading = (TOPIC: string): Release['readings'] => ({
    a: { broker: { TOPIC: 'new', BROKER_URL: '' }, ownConfigService: { TOPIC, BROKER_URL: '' } },
  });
  const undone = 'a harmless release failed or was rolled back';
  const kept = 'a bad release was not rejected and rolled back';
  check([
    ['a harmless one that is served', release(true, 0, 'new', reading('new'))],
    [
      'a harmless one with a stale reader',
      release(true, 0, 'new', reading('old')),
      'a confirmed release was not served',
    ],
    ['a harmless one that fails', release(true, 4, 'new'), undone],
    ['a harmless one that is silently rolled back', release(true, 0, 'old'), undone],
    ['a bad one that is rolled back', release(false, 4, 'old')],
    ['a bad one that succeeds', release(false, 0, 'new'), 'a bad release exited with 0'],
    ['a bad one that stays', release(false, 4, 'new'), kept],
    ['a command that fails for another reason', release(false, 1, 'old'), kept],
  ]);
});

const request = (pod: string, status: number, startedAt = 150, durationMs = 10): Exchange => ({
  method: 'GET',
  path: '/notes',
  process: `${pod}/1`,
  status,
  body: '',
  startedAt,
  endedAt: startedAt + durationMs,
});
const sighting = (pod: string, JWT_AUDIENCE = 'new'): Exchange => ({
  ...request(pod, 200, 110),
  path: variablesPath,
  body: JSON.stringify({ JWT_AUDIENCE }),
});

describe('rollouts', () => {
  /** The pod `a` is the canary. */
  const rollout =
    (isHarmless: boolean, state: Rollout['state'], current: string) =>
    (...exchanges: Exchange[]): Partial<History> => ({
      exchanges: [sighting('b', 'old'), sighting('a'), ...exchanges],
      rollouts: [
        {
          key: 'JWT_AUDIENCE',
          value: 'new',
          previous: 'old',
          startedAt: 100,
          endedAt: 200,
          settledAt: 300,
          reported: { state } as Rollout,
          isHarmless,
          current,
        },
      ],
    });
  const [stopped, promoted] = [rollout(false, 'paused', 'old'), rollout(true, 'promoted', 'new')];
  const inOutage = (...exchanges: Exchange[]): Partial<History> => ({
    ...promoted(request('a', 500), ...exchanges),
    databaseOutages: [{ from: 140, to: 200 }],
  });
  const denied = request('a', 401);
  const failed = 'a request failed';
  const released = 'a wrong value was released';
  const unreleased = 'a harmless value was not promoted';
  check([
    ['a wrong value that fails requests on its canary', stopped(denied, request('a', 401, 295))],
    ['a wrong value that slows its canary', stopped(request('a', 200, 150, 31), request('b', 200))],
    [
      'a wrong value without an effect',
      stopped(request('a', 200, 150, 30), request('b', 200)),
      'a wrong value was not tested, because it harmed no request',
    ],
    ['a wrong value on a second pod', stopped(denied, sighting('b')), 'a wrong value went beyond its canary'],
    ['a failure on another pod', stopped(denied, request('b', 401)), failed],
    ['a failure on the canary before the rollout', stopped(denied, request('a', 401, 80)), failed],
    ['a failure on the canary after its recovery', stopped(denied, request('a', 401, 301)), failed],
    ['a wrong value that is promoted', rollout(false, 'promoted', 'new')(denied), released],
    ['a wrong value that is current after an abort', rollout(false, 'aborted', 'new')(denied), released],
    ['a harmless value that is promoted', promoted(sighting('b'))],
    ['a harmless value that is paused', rollout(true, 'paused', 'old')(), unreleased],
    ['a promotion without a release', rollout(true, 'promoted', 'old')(), unreleased],
    ["a failure on a harmless value's canary", promoted(denied), failed],
    ['a database outage on two pods', inOutage(request('b', 500))],
    ['a database outage on one pod', inOutage(), 'a database outage was not shared'],
    ['a 401 during a database outage', inOutage(request('b', 500), denied), failed],
    ['a 500 after a database outage', inOutage(request('b', 500), request('b', 500, 201)), failed],
  ]);
});

describe('direct releases', () => {
  /** The pods `a` and `b` get the value. */
  const release =
    (
      kind: 'harmless' | 'failing' | 'rejecting',
      status: number,
      current: string,
      state: Verdict['state'],
      effect?: WorkFinding['effect'],
    ) =>
    (...exchanges: Exchange[]): Partial<History> => ({
      exchanges: [request('a', 200, 50), sighting('a'), sighting('b'), ...exchanges],
      directReleases: [
        {
          key: 'JWT_AUDIENCE',
          value: 'new',
          previous: 'old',
          startedAt: 100,
          endedAt: 200,
          settledAt: 300,
          output: '',
          reported: { state, work: effect && { findings: [{ effect }] } } as unknown as Verdict,
          isHarmless: kind === 'harmless',
          ...(kind === 'failing' && { causesServerErrors: true }),
          status,
          current,
        },
      ],
    });
  const rolledBack = release('failing', 4, 'old', 'failed', 'fails');
  const kept = release('rejecting', 4, 'new', 'failed', 'fails');
  const harmless = release('harmless', 0, 'new', 'working');
  const [serverError, denied] = [request('b', 500), request('b', 401)];
  const failed = 'a request failed';
  const passed = 'a wrong value did not fail its release';
  check([
    ['server errors that are rolled back', rolledBack(serverError, request('a', 500, 295))],
    [
      'server errors with only a warning',
      release('failing', 0, 'new', 'untested', 'warns')(serverError),
      'a bad release exited with 0',
    ],
    [
      'server errors without a rollback',
      release('failing', 4, 'new', 'failed', 'fails')(serverError),
      'a bad release was not rejected and rolled back',
    ],
    [
      'server errors with a rollback for another reason',
      release('failing', 4, 'old', 'failed')(serverError),
      'a verdict missed server errors',
    ],
    ['a server error after the recovery', rolledBack(serverError, request('a', 500, 301)), failed],
    ['a server error on a pod without the value', rolledBack(serverError, request('c', 500)), failed],
    [
      'a rollback without server errors',
      rolledBack(denied, request('b', 503)),
      'a wrong value was not tested, because it caused no server error',
    ],
    ['a bad gateway that is rolled back', rolledBack(request('b', 502))],
    ['client errors that fail a release', kept(denied)],
    ['slower requests that fail a release', kept(request('b', 200, 150, 31))],
    [
      'slower requests while another pod awaits its restart',
      kept(request('b', 200, 150, 31), request('c', 200), request('c', 200), {
        ...sighting('c'),
        endedAt: 190,
      }),
    ],
    [
      'a wrong value without an effect',
      kept(request('b', 200, 150, 30)),
      'a wrong value was not tested, because it harmed no request',
    ],
    ['client errors without a finding', release('rejecting', 0, 'new', 'untested')(denied), passed],
    [
      'client errors with only a warning',
      release('rejecting', 0, 'new', 'untested', 'warns')(denied),
      passed,
    ],
    [
      'client errors that are rolled back',
      release('rejecting', 4, 'old', 'failed', 'fails')(denied),
      'a value without server errors was rolled back',
    ],
    ['a harmless value that stays', harmless()],
    ['a failure with a harmless value', harmless(denied), failed],
    [
      'a harmless value that is rolled back',
      release('harmless', 4, 'old', 'failed', 'fails')(),
      'a harmless release failed or was rolled back',
    ],
  ]);
});

describe('exits', () => {
  const exit = (status: Exit['status'], sent?: Exit['sent']): Partial<History> => ({
    exits: [{ pod: 'a', at: 100, status, sent }],
  });
  check([
    [
      'a crash that the wrapper hides',
      { crashes: [{ process: 'a', at: 1 }] },
      'a process crashed after its start',
    ],
    ['a stop', exit('SIGTERM', 'SIGTERM')],
    ['a kill', exit(137, 'SIGKILL')],
    ['a crash during a stop', exit(1, 'SIGTERM'), 'a pod did not stop cleanly'],
    ['an exit without a signal', exit(0), 'a pod exited by itself'],
    ['an exit for a crashing topic', { ...exit(1), ...outage('a/1', 99, 101) }],
    [
      'an exit at the crash of another pod',
      { ...exit(1), ...outage('b/1', 99, 101) },
      'a pod exited by itself',
    ],
    ['an exit after an outage', { ...exit(1), ...outage('a/1', 98, 99) }, 'a pod exited by itself'],
  ]);
});
