export type AlarmKind = 'NOSPACE' | 'CORRUPT';

/** The state of the running member, for the HTTP API. Everything is read from memory without waiting. */
export interface MemberState {
  /** The id of the leader that this member knows; 0n when there is none. */
  leader(): bigint;
  isLearner(): boolean;
  isRestoring?(): boolean;
  /** The kinds of all alarms in the cluster. */
  alarms(): readonly AlarmKind[];
  /**
   * The result of comparing this member with the others. Unless it is `sound`, the member serves no requests.
   */
  integrity(): 'sound' | 'results-differ' | 'log-differs';
  /** Names the member, the cause and the next step. Undefined while the member serves clients. */
  outOfServiceText(): string | undefined;
  /** Names the damaged file and the remedy. Undefined if no damage is known. */
  damageText?(): string | undefined;
  /** The version of the cluster (`3.6.0`); undefined until the cluster has decided it. */
  clusterVersion(): string | undefined;
  /** The version of the storage schema (`3.6.0`); undefined until it is known. */
  storageVersion(): string | undefined;
  /** True while users must log in. */
  isAuthEnabled(): boolean;
}
