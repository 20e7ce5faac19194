import { expect, it } from 'vitest';
import { result } from '../../testing/verdict-cases.js';
import { findingsOf } from './findings.js';
import { type ProcessResult } from './process-result.js';

type Fields = Partial<ProcessResult>;

const crash = (instance: string, fields?: Fields): ProcessResult =>
  result(instance, { presence: 'lost', state: 'failed', cause: 'crashed', ...fields });
const left = (instance: string, fields?: Fields): ProcessResult =>
  result(instance, { presence: 'left', ...fields });
const [a, b] = [result('a'), result('b')];
const isNew = { isNew: true };
const pending = { state: 'pending' } as const;
const finished = { presence: 'finished' } as const;
const failing = { before: 'failing' } as const;

it.each<[title: string, results: readonly ProcessResult[], findings: string]>([
  [
    'counts running processes',
    [a, result('b', pending), result('c', isNew)],
    'a working, b pending, c working',
  ],
  ['does not await a new process', [a, result('b', { ...pending, ...isNew })], 'a working'],
  [
    'awaits a new process if no other runs the release',
    [left('a'), result('b', pending), result('c', { ...pending, ...isNew })],
    'b pending, c pending',
  ],
  ['does not await a stopped process', [a, left('b', pending)], 'a working'],
  ['counts a failure before a stop', [a, left('b', { state: 'failed' })], 'a working, b failed'],
  ['counts a success before a stop', [a, left('b')], 'a working, b working'],
  ["does not count a new process's success before a stop", [a, left('b', isNew)], 'a working'],
  ['counts no success if all have stopped', [left('a'), left('b')], 'a untested'],
  ['counts the success of a finished task', [result('a', finished)], 'a working'],
  ['ignores a crash before the release', [result('a', { presence: 'crashed-earlier' })], ''],
  ['awaits a silent process', [a, crash('b', pending)], 'a working, b pending'],
  ['counts the worst process of an instance', [a, result('a', pending), a], 'a pending'],

  ['counts a crashed instance once', [crash('b'), crash('b')], 'b failed'],
  ['tolerates one crash', [a, crash('b')], 'a working, b untested'],
  [
    'tolerates a missing process',
    [a, b, crash('b', { cause: 'missing' })],
    'a working, b working, b untested',
  ],
  ['shows a tolerated crash next to its successor', [crash('b'), b], 'b working, b untested'],
  ['shows an untested process once', [result('b', { state: 'untested' }), b], 'b working'],
  ['fails at the second crash', [a, crash('b'), crash('c')], 'a working, b failed, c failed'],
  [
    'tolerates the only crash of a healthy process',
    [a, crash('b'), crash('c', failing)],
    'a working, c failed, b untested',
  ],
  ['tolerates the only crash of all', [a, crash('c', failing)], 'a working, c untested'],
  ['fails at a crash without a survivor', [left('a'), crash('b')], 'b failed'],
  ['takes no other build as a survivor', [result('a', { build: 'v2' }), crash('b')], 'a working, b failed'],
  [
    'takes a starting process as a survivor',
    [result('a', { build: 'v2', isStarting: true }), crash('b')],
    'a working, b untested',
  ],
  [
    'takes any survivor for a failed start',
    [a, crash('b', { build: 'v2', isStarting: true })],
    'a working, b untested',
  ],
  ['takes a finished task as a survivor', [result('a', finished), crash('b')], 'a working, b untested'],
  [
    'takes no task that lacked the release',
    [result('a', { ...finished, ...pending }), crash('b')],
    'b failed',
  ],
])('%s', (_, results, expected) => {
  const findings = findingsOf([results]).map(({ instance, state }) => `${instance} ${state}`);
  expect(findings.join(', ')).toBe(expected);
});

it('counts the crashes of all apps together', () => {
  const apps = [
    [a, crash('b')],
    [result('c', { app: 'blog' }), crash('d', { app: 'blog' })],
  ];
  expect(findingsOf(apps).map(({ state }) => state)).toEqual(['working', 'failed', 'working', 'failed']);
});
