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
  private onMark: Listener = () => this.up();
  private readonly listeners: Record<'up' | 'stopping', Listener[]> = { up: [], stopping: [] };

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

  up(): void {
    if (this.current === 'starting') this.enter('up');
  }

  stop(): void {
    if (this.current !== 'stopping') this.enter('stopping');
  }

  /** Calls the listener when that phase begins, but not for the current one. */
  on(phase: 'up' | 'stopping', listener: Listener): void {
    this.listeners[phase].push(listener);
  }

  private enter(phase: 'up' | 'stopping'): void {
    this.current = phase;
    for (const listener of this.listeners[phase].splice(0)) listener();
  }
}

/** The steps of a start and a shutdown that the NestJS integration takes, and that are not in the client's API. */
export interface ClientSteps {
  readonly phase: ApplicationPhase;
  /** Rejects waiting and later campaigns. Leaderships stay held. */
  stopCampaigning(): void;
  /** Returns a function that cancels the lock acquisitions which have begun by now. Later ones are not affected. */
  detachWaits(): () => void;
}

const steps = new WeakMap<object, ClientSteps>();

export function attachSteps(client: object, own: ClientSteps): void {
  steps.set(client, own);
}

/** Undefined for a mock, and for a client of another copy of the SDK. */
export function stepsOf(client: object): ClientSteps | undefined {
  return steps.get(client);
}
