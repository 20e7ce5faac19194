import { type Observable } from 'rxjs';
import { hostname } from 'node:os';
import { type ConfigWarning } from './config-warning.js';
import { type LeaseId } from './entry.js';
import { type ExitObstacle, isExiting } from './exit/process-exit.js';
import { CountedHold, type Holder } from './process-hold.js';
import { onProcessIdle } from './process-idle.js';
import { type RequestSource } from './request-source.js';
import { keepProcess } from './runtime.js';
import { type Telemetry } from './telemetry.js';

/** A warning for the application. The client continues to work. */
export type ClientWarning =
  | KeepAliveWarning
  | ConfigWarning
  | ConnectionWarning
  | HandoverWarning
  | WatchWarning
  | HoldingWarning
  | JobWarning
  | LeaderWarning
  | LockWarning
  | OptionWarning
  | RegistrationWarning
  | SemaphoreWarning;

export interface KeepAliveWarning {
  /** The event loop was blocked so long that a keep-alive was sent late. */
  readonly code: 'keepalive-starved';
  readonly message: string;
  readonly leaseId: LeaseId;
  /** How late the keep-alive was sent, in milliseconds. */
  readonly delayMs: number;
}

/** With `releaseOnExit: 'always'`, the keys of this process would still last for their TTL if it were killed. */
export interface HandoverWarning {
  readonly code: 'handover-unavailable';
  readonly message: string;
}

export interface ConnectionWarning {
  readonly code:
    /** Credentials were given, but authentication is disabled. */
    | 'auth-not-enabled'
    /** A member does not respond to the login token, and the credentials are rejected or their function fails. */
    | 'login-failed'
    /** Passwords or tokens are sent over an unencrypted connection to another machine. */
    | 'credentials-in-clear'
    /** Certificate files cannot be read or do not match; the last good ones stay in use. */
    | 'tls-files-unusable'
    /** A TLS connection to a member failed. */
    | 'tls-failed'
    /** A server or proxy allows fewer HTTP/2 pings than `keepalive.time` sends. The client doubles the interval. */
    | 'too-many-pings'
    /** The Observable in `endpoints` has failed; its last list stays in use. */
    | 'endpoints-failed'
    /** No member is reachable. It is reported once per outage. */
    | 'store-away'
    /** The revision of the store has fallen, so writes are lost and fencing tokens repeat. */
    | 'store-went-back'
    /** The client has no URL, and uses local values. */
    | 'started-without-url'
    /** A client with `start: { up: 'manual' }` is still starting after a minute. */
    | 'slow-start'
    /** `liveVariables` has a name that no release may set. */
    | 'variable-not-permitted'
    /** A client in the command of `conclave run` differs from the instance that it belongs to. */
    | 'instance-not-shared';
  readonly message: string;
}

/**
 * The key of a lock or leadership cannot be watched, so its deletion by another client would go unnoticed.
 */
export interface HoldingWarning {
  readonly code: 'own-key-unwatched';
  readonly message: string;
  /** The key, with the client's key prefix. */
  readonly key: string;
}

/** A job of `schedules.job` has failed, or a scheduled time was not run. */
export interface JobWarning {
  readonly code: 'job-problem';
  readonly message: string;
  readonly name: string;
}

/** A leader's function has thrown the loss error of its own leadership, as `assertHeld` does in an outage. */
export interface LeaderWarning {
  readonly code: 'leader-interrupted';
  readonly message: string;
  /** The name of the election. */
  readonly name: string;
}

export interface LockWarning {
  readonly code:
    /** Work has outlasted `close()` or `resign()`, so its lock, leadership or job marker stays held until it ends. */
    | 'release-delayed'
    /** The process exits without releasing a lock or leadership that has `releaseOnExit: true`. */
    | 'exit-release-skipped';
  readonly message: string;
}

/** A call that releases, resigns or stops has ignored an unknown option. All other calls throw for one. */
export interface OptionWarning {
  readonly code: 'unknown-option';
  readonly message: string;
  /** The method that received the option. */
  readonly place: string;
  /** A nested option has its path, such as `retry.base`. */
  readonly option: string;
}

/** A service registration has data that cannot be listed, or keeps retrying a write that the store has rejected. */
export interface RegistrationWarning {
  readonly code: 'registration-failed';
  readonly message: string;
  /** The name of the service. */
  readonly name: string;
}

/** Callers use different limits for one semaphore. The number of holders never exceeds the largest. */
export interface SemaphoreWarning {
  readonly code: 'semaphore-limit-mismatch';
  readonly message: string;
  readonly name: string;
  readonly limit: number;
  readonly otherLimit: number;
}

/** The server did not deliver a change to a watch. The SDK found the change by reading. */
export interface WatchWarning {
  readonly code: 'watch-lost-change';
  readonly message: string;
  /** The watched key or prefix. */
  readonly range: string;
  readonly keys: number;
}

/** The endpoints that a client has been given so far, as `host:port`. Undefined until an Observable has emitted any. */
export type GivenAddresses = Observable<readonly string[] | undefined> & {
  readonly value: readonly string[] | undefined;
};

/** The SDK's interface to its process. Tests inject their own. */
export interface Host extends Holder {
  /** `host:pid`, to help operators who inspect keys. It need not be unique. */
  readonly identity: string;
  /** They tell the caches of two clusters apart. */
  readonly endpoints?: GivenAddresses | undefined;
  warn(warning: ClientWarning): void;
  /** Receives spans, metrics and log lines. Absent if telemetry is disabled. */
  readonly telemetry?: Telemetry;
  /** Exits the process. This is the last resort when a leader does not stop. */
  exit(code: number): void;
  /**
   * Calls the listener when the process is about to exit for lack of work. Returns a function that removes the
   * listener.
   */
  readonly onIdle?: ((listener: () => void) => () => void) | undefined;
  /** Begins to count the HTTP requests that the process serves. */
  readonly countRequests?: (() => RequestSource) | undefined;
  /** Identifies the main script. Absent for a simulated process. */
  readonly script?: string | undefined;
}

/**
 * Calls `abandon` when the process exits, and sends the encoded transactions that it returns. Returns a function that
 * cancels this.
 */
export type OnExit = (abandon: (obstacle: ExitObstacle) => readonly Uint8Array[]) => () => void;

const processHold = new CountedHold(keepProcess);

function emitWarning({ message, code }: ClientWarning): void {
  const type = 'ConclaveWarning';
  // Node.js emits a warning in the next tick, which an exiting process does not have.
  if (isExiting()) process.emit('warning', Object.assign(new Error(message), { name: type, code }));
  else process.emitWarning(message, { type, code });
}

export const nodeHost: Host = {
  identity: `${hostname()}:${process.pid}`,
  warn: emitWarning,
  exit: (code) => process.exit(code),
  hold: () => processHold.hold(),
  onIdle: onProcessIdle,
};
