/** Something that happened to an app's instances. Changes that are close in time are one event. */
export interface FleetEvent {
  /** Later versions may add kinds. `flapping` summarizes many changes of health. */
  readonly kind: 'build' | 'unhealthy' | 'recovered' | 'flapping' | 'missing' | 'rejected';
  /** The first and the last change, in milliseconds since the Unix epoch. */
  readonly at: number;
  readonly lastAt: number;
  /** The number of instances, and the names of a few. */
  readonly count: number;
  readonly instances: readonly string[];
  /** From a failed health check. */
  readonly reason?: string;
  /** For `build`: the new build, and the one that ran before. */
  readonly build?: string;
  readonly previousBuild?: string;
}

/** The recent logins with a token's name and a wrong password. */
export interface RejectedLogin {
  readonly env: string;
  readonly app: string;
  readonly token: string;
  readonly count: number;
  /** Milliseconds since the Unix epoch. */
  readonly firstAt: number;
  readonly lastAt: number;
  /** A few client addresses, the latest first. */
  readonly addresses: readonly string[];
}

export interface RejectedLogins {
  /** False for a standalone config center, and so on etcd: only a member reports rejected logins to its center. */
  readonly isRecorded: boolean;
  readonly logins: readonly RejectedLogin[];
}
