/** A warning about the configuration. It stops nothing. */
export type ConfigWarningCode =
  /** A cache file cannot be used; the reader goes on as without one. */
  | 'cache-unusable'
  /** A cache file could not be written. */
  | 'cache-not-written'
  /** The store was not reached in time, and the configuration of an earlier run is in force. */
  | 'started-from-cache'
  /** A pinned or an override file cannot be used. */
  | 'pinned-unusable'
  /** A release was not applied; the last good one stays in force. */
  | 'release-rejected'
  /** A document is in force that would be refused if it was written today; what is garbage in it was corrected. */
  | 'document-corrected'
  /** What this instance runs could not be reported to the store. */
  | 'report-failed'
  /** An extended namespace cannot be read, so its values are missing or out of date. */
  | 'base-unreadable'
  /** A release has changed keys that keep their startup value. */
  | 'restart-needed'
  | 'changed-since-startup'
  /** A handler of `config.onChange` has thrown, or a change handler has exceeded its time limit. */
  | 'handler-failed'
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
