/** Lets the cache tell whether an earlier start of the same program has failed. */
export interface ProcessIdentity {
  /** The programs of an app can fail for different releases, so each has its own record. */
  readonly program: string;
  readonly pid: number;
  /** Tells processes with the same ID apart, as in the starts of a container. */
  readonly startedAt: number;
  readonly isAlive: (pid: number) => boolean;
}
