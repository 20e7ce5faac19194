import { type StateView } from '@conclave/client';
import { type InstanceRow } from '@conclave/config-model';
import { NEVER, Subject } from 'rxjs';
import { expect, it } from 'vitest';
import { type CenterClock } from '../../platform/runtime/runtime.js';
import { type LiveRow, type LiveRows } from '../../platform/store/live-rows.js';
import { report, running } from '../../testing/verdict-cases.js';
import { ProcessHistory } from './process-history.js';

type Changes = Readonly<Record<string, Partial<InstanceRow> | undefined>>;

/** A history, and a function that changes or deletes reports by name. */
function open(): {
  readonly history: ProcessHistory;
  readonly time: { now: number };
  readonly change: (changes: Changes, cause?: StateView<LiveRow>['cause']) => void;
} {
  const views = new Subject<Pick<StateView<LiveRow>, 'entries' | 'changed' | 'cause'>>();
  const rows = { changes$: () => views, views$: () => NEVER } as unknown as LiveRows;
  const time = { now: 2_000 };
  const history = new ProcessHistory(rows, { wall: () => time.now } as CenterClock);
  const entries = new Map();
  const change = (changes: Changes, cause: StateView<LiveRow>['cause'] = 'change'): void => {
    for (const [name, fields] of Object.entries(changes)) {
      const { id, row } = report(running(1n), fields, name);
      if (fields === undefined) entries.delete(name);
      else entries.set(name, { value: { key: { kind: 'instance', id }, row } });
    }
    views.next({ entries: new Map(entries), changed: new Set(Object.keys(changes)), cause });
  };
  return { history, time, change };
}

function statesOf({ log }: ProcessHistory): readonly string[] {
  return log.all.map(({ last, state }) => `${last.id.instance} ${state}`).sort();
}

it('counts a silent process as crashed until it reports again', () => {
  const { history, change } = open();
  change({ a: {} });
  change({ a: undefined });
  expect(history.crashesIn('prod')).toHaveLength(1);
  expect(history.crashesIn('dev')).toEqual([]);
  change({ a: {} });
  expect(history.crashesIn('prod')).toEqual([]);
});

it('counts no crash for a report that went between two watches', () => {
  const { history, change } = open();
  change({ a: {}, b: {} });
  change({ a: undefined, b: {} }, 'initial');
  expect(statesOf(history)).toEqual(['a stopped', 'b up']);
});

it('counts no crash for a restart between two watches', () => {
  const { history, change } = open();
  change({ a: {} });
  change({ a: { startedAt: 1_500 } }, 'initial');
  expect(statesOf(history)).toEqual(['a stopped', 'a up']);
});

it.each(['resync', 'store-replaced'] as const)(
  'counts no crash for a deployment that a %s has hidden',
  (cause) => {
    const { history, change } = open();
    change({ a: {}, b: {} });
    change({ a: undefined, b: { startedAt: 1_500 } }, cause);
    expect(statesOf(history)).toEqual(['a stopped', 'b stopped', 'b up']);
  },
);

it('keeps a process whose stop report also moves it back from its alias', () => {
  const { history, change } = open();
  const shared = { sharedId: { instanceId: 'a', alias: 'a.1' } };
  change({ 'a.1': shared });
  change({ a: { ...shared, stopping: true }, 'a.1': { ...shared, stopping: true } });
  change({ a: undefined, 'a.1': undefined });
  expect(statesOf(history)).toEqual(['a stopped']);
});

it('follows one process to its alias and back', () => {
  const { history, change } = open();
  const shared = { sharedId: { instanceId: 'a', alias: 'a.1' } };
  change({ a: {} });
  change({ a: { startedAt: 1_500 } });
  expect(statesOf(history)).toEqual(['a silent', 'a up']);
  change({ 'a.1': shared });
  expect(statesOf(history)).toEqual(['a up', 'a.1 up']);
  change({ a: { startedAt: 1_500, stopping: true } });
  change({ a: undefined });
  change({ a: shared, 'a.1': { ...shared, stopping: true } });
  change({ 'a.1': undefined });
  expect(statesOf(history)).toEqual(['a stopped', 'a up']);
});

it('keeps 50 crashes of an app for 6 minutes, and 20 tasks of a build for an hour', () => {
  const { history, time, change } = open();
  for (let at = 0; at < 100; at++) {
    change({ [`crash-${at}`]: { crashed: true }, [`task-${at}`]: { stopping: true, finished: true } });
    change({ [`crash-${at}`]: undefined, [`task-${at}`]: undefined });
  }
  const sizes = [3, 4, 54].map((minutes) => {
    time.now += minutes * 60_000;
    change({});
    return history.log.all.length;
  });
  expect(sizes).toEqual([70, 20, 0]);
});
