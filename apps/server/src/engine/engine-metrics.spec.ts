import { expect, it } from 'vitest';
import { observeEngine } from './engine-metrics.js';
import { type Meter } from './platform/meter.js';
import { defragmentMethod } from './requests/maintenance/defragment.js';
import { type MemberComponents } from './requests/member-components.js';

/** Keeps how each observed metric is read. */
function readingMeter(): { meter: Meter; read: (name: string) => unknown } {
  const readers = new Map<string, () => unknown>();
  const observed = (name: string, _help: string, read: () => unknown): void => void readers.set(name, read);
  const histogram = () => ({ observe: () => undefined });
  return {
    meter: { observed, observedCounter: observed, histogram } as unknown as Meter,
    read: (name) => readers.get(name)?.(),
  };
}

it('figures that rarely move are shown under their names', () => {
  const readCounts = { slow: 0 };
  const load = { applyBacklog: 0, slowApplies: 0, readCounts };
  const chains = { integrity: 'sound' };
  const stats = { slowWatchers: 0, pendingEvents: 0 };
  const replica = { isLearner: false, load };
  const parts = {
    replica,
    machine: { chains, kv: { counts: {} } },
    hub: { stats },
    store: {},
    backend: {},
    lessor: {},
  };
  const { meter, read } = readingMeter();
  observeEngine(parts as unknown as MemberComponents, meter);
  const shown = (): unknown[] =>
    [
      'etcd_server_is_learner',
      'conclave_server_integrity',
      'conclave_server_apply_backlog_entries',
      'etcd_server_slow_apply_total',
      'etcd_server_slow_read_indexes_total',
      'etcd_debugging_mvcc_slow_watcher_total',
      'etcd_debugging_mvcc_pending_events_total',
    ].map(read);
  expect(shown()).toEqual([0, 0, 0, 0, 0, 0, 0]);
  replica.isLearner = true;
  chains.integrity = 'log-differs';
  Object.assign(load, { applyBacklog: 3, slowApplies: 4 });
  readCounts.slow = 5;
  Object.assign(stats, { slowWatchers: 6, pendingEvents: 7 });
  expect(shown()).toEqual([1, 2, 3, 4, 5, 6, 7]);
});

it('etcd_disk_defrag_inflight is 1 while a defragmentation runs', () => {
  const { meter, read } = readingMeter();
  let done = (): void => undefined;
  const compactor = { whenDone: (callback: () => void) => (done = callback) };
  const parts = { meter, clock: { now: () => 0 }, compactor } as unknown as MemberComponents;
  const context = { token: undefined, requireLeader: false, onCancel: undefined };
  const inFlight = (): unknown => read('etcd_disk_defrag_inflight');
  const method = defragmentMethod(parts);
  const before = inFlight();
  method.call(new Uint8Array(0), context, () => undefined);
  const during = inFlight();
  done();
  expect([before, during, inFlight()]).toEqual([0, 1, 0]);
});
