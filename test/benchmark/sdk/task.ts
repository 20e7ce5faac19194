import { type FleetTask } from '../latency/fleet.js';

export interface Load {
  readonly inFlight: number;
  readonly seconds: number;
  /** The least number of calls before the measurement. */
  readonly warmUpCalls: number;
}

/** The task and the answer of a client process. Each is one line of JSON. */
export type Task =
  | (Load & { readonly kind: 'put' | 'get' })
  | (Load & { readonly kind: 'lock' })
  | { readonly kind: 'state'; readonly prefix: string; readonly keys: number }
  | { readonly kind: 'fan-out'; readonly subscribers: number; readonly seconds: number }
  | { readonly kind: 'idle'; readonly seconds: number }
  | FleetTask
  | {
      readonly kind: 'crowd';
      readonly watches: number;
      readonly leases: number;
      /** The process of the member, whose memory and CPU time are measured too. */
      readonly memberPid: number;
    };

/** The results by name. The names depend on the task. */
export type Figures = Readonly<Record<string, number>>;
