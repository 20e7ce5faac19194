import { type Timer } from '@conclave/client';

/** A key under one of these prefixes is work that must progress without an HTTP request. */
export const workPrefixes: readonly string[] = [
  '/conclave/rollouts/',
  '/conclave/rollout-drafts/',
  '/conclave/webhooks/',
];

const checkMs = 1_000;

export interface WakeUpDependencies {
  /** Reads the member's own copy of the store, so it sends no request and needs no quorum. */
  readonly hasKeys: (prefix: string) => boolean;
  readonly after: (ms: number, callback: () => void) => Timer;
  /** Starts the center. Its supervisor logs a failure and retries. */
  readonly start: () => Promise<unknown>;
}

/** Starts a member's config center as soon as the store contains background work. Cancel it before the engine closes. */
export function wakeCenterForWork({ hasKeys, after, start }: WakeUpDependencies): Timer {
  let timer = after(0, check);
  function check(): void {
    if (workPrefixes.some(hasKeys)) start().catch(() => undefined);
    else timer = after(checkMs, check);
  }
  return { cancel: () => timer.cancel() };
}
