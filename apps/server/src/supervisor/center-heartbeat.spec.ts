import { expect, it } from 'vitest';
import { ManualClock } from '../engine/platform/manual-clock.js';
import { CenterHeartbeat } from './center-heartbeat.js';

function monitored() {
  const clock = new ManualClock();
  const center = { isResponding: true };
  const member = { pauseMs: 0 };
  const reasons: string[] = [];
  const heartbeat: CenterHeartbeat = new CenterHeartbeat({
    clock: { after: (ms, callback) => clock.after(ms + member.pauseMs, callback) },
    ping: () => center.isResponding && heartbeat.responded(),
    onUnresponsive: (reason) => reasons.push(reason),
  });
  return { clock, center, member, reasons, heartbeat };
}

it('reports a center once, after 30 s of silence', () => {
  const { clock, center, reasons, heartbeat } = monitored();
  heartbeat.becameReady();
  clock.advance(600_000);
  center.isResponding = false;
  clock.advance(30_000);
  expect(reasons).toEqual([]);
  clock.advance(1_000);
  expect([reasons, clock.pending]).toEqual([['no response to 30 heartbeats'], 0]);
});

it('tolerates a center that is repeatedly busy', () => {
  const { clock, center, reasons, heartbeat } = monitored();
  heartbeat.becameReady();
  center.isResponding = false;
  for (let round = 0; round < 10; round++) {
    clock.advance(25_000);
    heartbeat.responded();
  }
  expect(reasons).toEqual([]);
});

it('counts a long pause of the machine as one beat, also during the start', () => {
  const { clock, center, member, reasons } = monitored();
  center.isResponding = false;
  member.pauseMs = 3_600_000;
  clock.advance(10 * member.pauseMs);
  expect([reasons, clock.pending]).toEqual([[], 1]);
});

it('reports a center that responds but never becomes ready', () => {
  const { clock, reasons } = monitored();
  clock.advance(120_000);
  expect(reasons).toEqual([]);
  clock.advance(1_000);
  expect(reasons).toEqual(['not ready after 120 heartbeats']);
});

it('gives a center that is silent while it loads the whole startup time', () => {
  const { clock, center, reasons } = monitored();
  center.isResponding = false;
  clock.advance(120_000);
  expect(reasons).toEqual([]);
  clock.advance(1_000);
  expect(reasons).toEqual(['not ready after 120 heartbeats']);
});
