/** A warning about the configuration. The client continues to work. */
export type ConfigWarningCode =
  /** A cache file cannot be used, so it is ignored. */
  | 'cache-unusable'
  /** A cache file could not be written. */
  | 'cache-not-written'
  /** The store was not reached in time, so the cached configuration is in use. */
  | 'started-from-cache'
  /** A pinned or an override file cannot be used. */
  | 'pinned-unusable'
  /** An entry of the override file has no effect, because the process has not requested its namespace. */
  | 'override-unused'
  /** A validator called `process.exit` during preflight. The process keeps running. */
  | 'validator-exited'
  /** A release was not applied; the last valid one stays in use. */
  | 'release-rejected'
  /** The store has lost a release, which this process keeps. */
  | 'release-missing'
  /** Plain keys cannot be read, so their values are missing or out of date. */
  | 'keys-unreadable'
  /** A stored document violates the current format rules, and was corrected on read. */
  | 'document-corrected'
  /** The status of this instance could not be reported to the store. */
  | 'report-failed'
  /** Many clients with one instance ID are open in this process, which indicates a leak. */
  | 'too-many-clients'
  /** An extended namespace cannot be read any more, so the process keeps its last values. */
  | 'base-unreadable'
  /** A release has changed keys that keep their startup value. */
  | 'restart-needed'
  /** A subscription follows only variables that are not in `liveVariables`, so it cannot emit a release. */
  | 'variable-not-live'
  /** A release has changed a value that was read during startup. */
  | 'changed-since-startup'
  /** A handler of `config.onChange` has thrown, or a change handler has exceeded its time limit. */
  | 'handler-failed'
  /** A health check has thrown. The warning has the error's message, and is repeated only after the check has recovered. */
  | 'health-check-failed'
  /** A resource could not be rebuilt or closed, or was closed while in use. */
  | 'resource-failed';

export interface ConfigWarning {
  readonly code: ConfigWarningCode;
  readonly message: string;
  /** The namespace of the release that was rejected or corrected. */
  readonly namespace?: string;
}

export type OnConfigWarning = (warning: ConfigWarning) => void;

/** Emits a warning of the process, which Node prints on standard error. */
export const processWarning: OnConfigWarning = ({ code, message }) =>
  process.emitWarning(message, { type: 'ConclaveWarning', code });
