import { expect, it } from 'vitest';
import { ManualClock } from '../engine/platform/manual-clock.js';
import { PeerPriority } from './peer-priority.js';

it('ends when the member reaches its cluster, and does not return in a failover', () => {
  const priority = new PeerPriority(new ManualClock());
  let isConnected = false;
  priority.endWhen(() => isConnected);
  expect(priority.isActive()).toBe(true);
  isConnected = true;
  expect(priority.isActive()).toBe(false);
  isConnected = false;
  expect(priority.isActive()).toBe(false);
});

it('lasts through the recovery, and for 3 s more without a quorum', () => {
  const clock = new ManualClock();
  const priority = new PeerPriority(clock);
  clock.advance(60_000);
  expect(priority.isActive()).toBe(true);
  priority.endWhen(() => false);
  clock.advance(2_999);
  expect(priority.isActive()).toBe(true);
  clock.advance(1);
  expect(priority.isActive()).toBe(false);
});
