import { type InstanceRow } from '@conclave/config-model';
import { describe, expect, it } from 'vitest';
import { expired, processAfter, report, running } from '../../testing/verdict-cases.js';
import { type Report } from '../instance/taken-releases.js';
import { hasStopped, mayReturn, type ProcessState, reduce, type Removal } from './lifecycle.js';

const reported = (fields: Partial<InstanceRow> = {}): Report => report(running(1n), fields);
const up = reported();
const stopping = reported({ stopping: true });
const replaced: Removal = { ...expired, kind: 'replaced' };

describe('a process', () => {
  it.each<[string, ProcessState, readonly (Report | Removal)[]]>([
    ['reports its start', 'starting', [reported({ starting: true })]],
    ['reports no phase', 'up', []],
    ['announces its stop', 'stopped', [stopping, expired]],
    ['exits by itself', 'finished', [reported({ stopping: true, finished: true }), expired]],
    ['reports a crash', 'crashed', [reported({ crashed: true }), expired]],
    [
      'reports a crash after its stop',
      'crashed',
      [stopping, expired, reported({ stopping: true, crashed: true })],
    ],
    ['loses its report', 'silent', [expired]],
    ['loses its report during its start', 'silent', [reported({ starting: true }), expired]],
    ['is overwritten by another', 'silent', [replaced]],
    ['reports again after a silence', 'up', [expired, up]],
    ['loses its report unobserved', 'stopped', [{ ...expired, kind: 'unseen' }]],
  ])('that %s is %s', (_, state, events) => {
    const process = processAfter('reported', up, ...events);
    expect([process.state, hasStopped(process.state)]).toEqual([state, /stopped|finished/.test(state)]);
  });

  it('keeps its last report before a stop', () => {
    const [first, crashed] = [reported({ starting: true }), reported({ stopping: true, crashed: true })];
    const process = processAfter('adopted', first, up, stopping, crashed);
    expect([process.active, process.last]).toEqual([up, crashed]);
    expect([process.isAdopted, processAfter('reported', up).isAdopted]).toEqual([true, false]);
  });

  it('dates a state from its first event', () => {
    const stopped = reduce(processAfter('reported', up), { kind: 'reported', at: 5, report: stopping });
    expect(reduce(stopped, { ...expired, at: 9 }).since).toBe(5);
  });

  it.each<[string, Report | Removal, number, boolean]>([
    ['an expiry', expired, 19_999, true],
    ['an expiry', expired, 20_000, false],
    ['a replacement', replaced, 2_999, true],
    ['a replacement', replaced, 3_000, false],
    ['a reported crash', reported({ crashed: true }), 0, false],
  ])('may return for a limited time after %s (%#)', (_, event, ms, expected) => {
    expect(mayReturn(processAfter('reported', up, event), ms)).toBe(expected);
  });
});
