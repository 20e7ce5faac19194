import { type Timer } from '@conclave/client';
import { scheduleSearch } from './schedule-search.js';

/** A key under one of these prefixes is work that must progress without an HTTP request. */
export const workPrefixes: readonly string[] = [
  '/conclave/rollouts/',
  '/conclave/rollout-drafts/',
  '/conclave/open-verdicts/',
  '/conclave/webhooks/',
];

/**
 * Instance reports, what the center has recorded about them, and the places of global jobs, which can become
 * overdue without any instance. Also the auth revision that the audit log expects. One center is enough to follow these.
 */
const fleetPrefixes: readonly string[] = [
  '/conclave/instances/',
  '/conclave/fleet/',
  '/conclave/auth-state',
  'schedules/',
  '/conclave/settings/key-prefixes/',
];

const checkMs = 1_000;
/** Followers wait, so that the members do not all start a process at once. They are needed if the leader has no center. */
const followerChecks = 60;

export interface WakeUpDependencies {
  /** Reads the member's own copy of the store, so it sends no request and needs no quorum. */
  readonly hasKeys: (prefix: string) => boolean;
  readonly isLeader: () => boolean;
  readonly after: (ms: number, callback: () => void) => Timer;
  /** Starts the center. Its supervisor logs a failure and retries. */
  readonly start: () => Promise<unknown>;
}

/** Starts a member's config center as soon as the store contains background work. Cancel it before the engine closes. */
export function wakeCenterForWork({ hasKeys, isLeader, after, start }: WakeUpDependencies): Timer {
  let timer = after(0, check);
  let fleetChecks = 0;
  const findsSchedule = scheduleSearch(hasKeys);
  function check(): void {
    if (fleetChecks > 0 || fleetPrefixes.some(hasKeys) || findsSchedule()) fleetChecks += 1;
    const isFleetDue = fleetChecks > (isLeader() ? 0 : followerChecks);
    if (isFleetDue || workPrefixes.some(hasKeys)) start().catch(() => undefined);
    else timer = after(checkMs, check);
  }
  return { cancel: () => timer.cancel() };
}
