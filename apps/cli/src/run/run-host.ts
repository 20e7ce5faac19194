import { setTimeout as delay } from 'node:timers/promises';
import { Supervisor } from '../supervision/supervisor.js';

/** Runs one command, once. */
export type Launcher = Pick<Supervisor, 'run' | 'signal' | 'stop' | 'cancel'>;

/** The time, randomness and processes that applying a release needs, so that a simulator can replace them. */
export interface RunHost {
  readonly now: () => number;
  /** Rejects when the signal aborts. */
  readonly wait: (ms: number, signal?: AbortSignal) => Promise<void>;
  readonly random: () => number;
  readonly startLauncher: () => Promise<Launcher>;
}

export function systemHost(now: RunHost['now']): RunHost {
  return {
    now,
    wait: (ms, signal) => delay(ms, undefined, { signal }),
    random: Math.random,
    startLauncher: () => Supervisor.start(),
  };
}
