// What the drill observes. Times are milliseconds of the machine's clock, and a process is named `POD/PID`.
import { type Rollout, type Verdict } from '@conclave/center-api';
import { type RolloutValue } from './rollout-values.js';

/** A `web` pod only serves HTTP. */
export type Role = 'worker' | 'web';

export type RowKind =
  /** The application's own startup work has ended. */
  | 'started'
  /** A shutdown hook has begun. */
  | 'stopping'
  | 'locked'
  | 'unlocking'
  | 'elected'
  | 'deposed'
  /** A plain timer with the job's schedule has fired. */
  | 'tick'
  | 'run-began'
  | 'run-ended';

/** A row that the application wrote to PostgreSQL. */
export interface Row {
  readonly at: number;
  readonly process: string;
  readonly role: Role;
  readonly kind: RowKind;
  /** The request's path for a lock, the term for a leadership, and the scheduled time for a run. */
  readonly subject: string;
}

export interface Exchange {
  readonly method: string;
  readonly path: string;
  readonly startedAt: number;
  readonly endedAt: number;
  /** The process that accepted the request, if any did. */
  readonly process: string | undefined;
  /** The proxy responds with 502 if that process closed the connection, and with 503 if there is none. */
  readonly status: number;
  /** Empty for a success, except with the values that a process runs. */
  readonly body: string;
}

export interface Death {
  readonly process: string;
  /** Just before the signal was sent, or the process exited. */
  readonly at: number;
}

export interface Exit {
  readonly pod: string;
  readonly at: number;
  /** The exit code or signal. */
  readonly status: number | string;
  /** The signal that the drill had sent. */
  readonly sent: 'SIGTERM' | 'SIGKILL' | undefined;
}

/** `TOPIC` is a live variable, and `BROKER_URL` needs a restart. */
export type Settings = Readonly<Record<'TOPIC' | 'BROKER_URL', string>>;

/** The response to `GET /settings`, by the way in which the application reads them. */
export type Readings = Readonly<Record<'broker' | 'ownConfigService', Settings>>;

export interface Change {
  readonly key: keyof Settings;
  readonly value: string;
  readonly isHarmless: boolean;
}

/** One `conclave config release --wait 100% --rollback-on-failure`, or the `config verdict` after its cancellation. */
export interface Release extends Change {
  readonly previous: string;
  readonly endedAt: number;
  readonly status: number | string;
  readonly output: string;
  /** The key's value after the command. */
  readonly current: string;
  /** After a harmless release has succeeded, the responses of the pods that ran throughout. */
  readonly readings: Readonly<Record<string, Readings>>;
}

/** A change of one of the reference application's own variables. */
export interface ValueChange extends RolloutValue {
  readonly isHarmless: boolean;
  readonly previous: string;
  readonly startedAt: number;
  /** When the center's result was known. */
  readonly endedAt: number;
  /** When every pod had responded with a harmless release again. */
  readonly settledAt: number;
  /** The key's value after the center's result. */
  readonly current: string;
}

/** One `conclave config release --rollout`. The drill aborts a paused rollout, as its operator would. */
export interface RolloutAttempt extends ValueChange {
  /** What the center reported at `endedAt`. The checks trust only its state. */
  readonly reported: Rollout;
}

/** One `conclave config release --rollback-on-failure` of such a value. The drill rolls back a wrong one that stays. */
export interface DirectRelease extends ValueChange, Pick<Release, 'status' | 'output'> {
  readonly reported: Verdict;
}

export interface Outage {
  readonly from: number;
  to: number;
}

export interface History {
  /** In the order of their insertion. */
  readonly rows: Row[];
  readonly exchanges: Exchange[];
  /** By the drill, or by a crashing topic. */
  readonly kills: Death[];
  /** Other uncaught exceptions, as in a start with a wrong address. */
  readonly crashes: Death[];
  readonly exits: Exit[];
  readonly releases: Release[];
  readonly rollouts: RolloutAttempt[];
  readonly directReleases: DirectRelease[];
  /** From a release that crashes the processes until every pod serves again. */
  readonly outages: Outage[];
  readonly databaseOutages: Outage[];
}

export function emptyHistory(): History {
  return {
    rows: [],
    exchanges: [],
    kills: [],
    crashes: [],
    exits: [],
    releases: [],
    rollouts: [],
    directReleases: [],
    outages: [],
    databaseOutages: [],
  };
}
