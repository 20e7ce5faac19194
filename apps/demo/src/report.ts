/**
 * A message from a worker to the main process. Times are milliseconds of the machine's monotonic clock, which
 * is the same in all processes.
 */
export type Report =
  | { readonly kind: 'ready'; readonly url?: string }
  | { readonly kind: 'config'; readonly release: string; readonly values: Readonly<Record<string, string>> }
  | { readonly kind: 'lock'; readonly state: 'waiting' }
  | {
      readonly kind: 'lock';
      readonly state: 'held' | 'released';
      readonly token: string;
      readonly at: number;
    }
  | {
      readonly kind: 'leader';
      readonly state: 'elected' | 'deposed';
      readonly term: string;
      readonly at: number;
    }
  | { readonly kind: 'sees-leader'; readonly leader: string };

/** A message from the main process to a worker: shut down in order. */
export interface StageMessage {
  readonly kind: 'stop';
}

export const configApp = 'demo';
export const configNamespace = 'worker';
export const lockName = 'demo-report';
export const electionName = 'demo-scheduler';

/** The milliseconds of CLOCK_MONOTONIC, which all processes of a machine share. */
export function monotonicMs(): number {
  return Number(process.hrtime.bigint() / 1_000n) / 1_000;
}
