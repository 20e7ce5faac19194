import { Subject } from 'rxjs';
import { type ExitCall } from './exit/exit-thread.js';

type Listener = () => void;

/**
 * Whether the application of a client is starting, up or stopping. It is up unless something defers that.
 *
 * Invariant: the phase never moves back once the client is in use, and a stop during the start skips `up`.
 */
export class ApplicationPhase {
  current: 'starting' | 'up' | 'stopping' = 'up';
  /** True when the application reports the end of its start. Otherwise `up` is only an assumption. */
  isObserved = false;
  /** False in a process that leaves jobs to other instances. */
  runsJobs = true;
  /** True while a starting application serves work, but may never be up because nothing initializes it. */
  isUninitialized = false;
  readonly uninitializedChanges$ = new Subject<void>();
  private onMark: Listener = () => this.up();
  private readonly listeners: Record<'up' | 'stopping', Set<Listener>> = {
    up: new Set(),
    stopping: new Set(),
  };

  get claimsJobs(): boolean {
    return this.runsJobs && this.current === 'up';
  }

  /** @param onMark replaces the effect of {@link mark}, for an owner that decides when to call {@link up}. */
  defer(onMark: Listener = this.onMark): void {
    this.onMark = onMark;
    this.isObserved = true;
    if (this.current === 'up') this.current = 'starting';
  }

  /** Handles the application's call of `markUp()`. */
  mark(): void {
    this.onMark();
  }

  setUninitialized(isUninitialized: boolean): void {
    if (isUninitialized === this.isUninitialized) return;
    this.isUninitialized = isUninitialized;
    this.uninitializedChanges$.next();
  }

  up(): void {
    if (this.current === 'starting') this.enter('up');
  }

  stop(): void {
    if (this.current !== 'stopping') this.enter('stopping');
  }

  /** Calls the listener when that phase begins, but not for the current one. */
  on(phase: 'up' | 'stopping', listener: Listener): void {
    this.listeners[phase].add(listener);
  }

  off(phase: 'up' | 'stopping', listener: Listener): void {
    this.listeners[phase].delete(listener);
  }

  private enter(phase: 'up' | 'stopping'): void {
    this.current = phase;
    const listeners = this.listeners[phase];
    this.listeners[phase] = new Set();
    for (const listener of listeners) listener();
  }
}

/** The steps of a start and a shutdown that the NestJS integration takes, and that are not in the client's API. */
export interface ClientSteps {
  readonly phase: ApplicationPhase;
  /** Rejects waiting and later campaigns. Leaderships stay held. */
  stopCampaigning(): void;
  /** Like the client's method, but reports no stop. */
  stopAcquiring(): void;
  /** Returns a function that cancels the lock acquisitions which have begun by now. Later ones are not affected. */
  detachWaits(): () => void;
  /** Resolves when the functions that run under a lock now have ended, except the caller's. */
  lockedFunctionsEnded(): Promise<unknown>;
  /** Like `close()` with a `drain`, but running work keeps its keys afterwards, because the user has set no limit. */
  closeWithin(drainMs: number, crashed: boolean): Promise<void>;
  /** Simulates the exit of the process: marks handles as lost, and returns the encoded transactions that delete their keys. */
  exit(): readonly Uint8Array[];
  /** Records that a signal has asked the application to stop, so that no exit is a death. */
  signal(): void;
  /** Simulates the exit of the process, also after `close()`: returns the calls that report it, in order. */
  reportExit(code: number): readonly ExitCall[];
}

const steps = new WeakMap<object, ClientSteps>();

export function attachSteps(client: object, own: ClientSteps): void {
  steps.set(client, own);
}

/** Undefined for a mock, and for a client of another copy of the SDK. */
export function stepsOf(client: object): ClientSteps | undefined {
  return steps.get(client);
}
