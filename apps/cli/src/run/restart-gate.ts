import { isConclaveError } from '@conclave/client';
import { type RestartRecord, type RestartState } from './restart-record.js';
import { type RestartTurns } from './restart-turns.js';

export interface GateContext {
  readonly record: Pick<RestartRecord, 'state$' | 'tryFirst' | 'report' | 'reportStart'>;
  readonly turns: Pick<RestartTurns, 'take' | 'reset'>;
  /** False with an explicit `--stagger`, which is the longest wait whatever the other instances do. */
  readonly awaitsConfirmation: boolean;
  readonly log: (message: string) => void;
  /** Rejects when the signal aborts. */
  readonly wait: (ms: number, signal: AbortSignal) => Promise<void>;
}

const retryMs = 1_000;
const reportAttempts = 5;
const never = new AbortController().signal;

const notes: Readonly<Partial<Record<RestartState, string>>> = {
  other: 'waiting until another instance has confirmed it',
  failed:
    'not restarting, because another instance has failed with it; roll back, or release corrected values',
};

/** Lets one instance restart for a release first. The others follow after its success, and none after any failure. */
export class RestartGate {
  constructor(private readonly context: GateContext) {}

  /** Resolves to a function that ends the turn. Rejects only when the signal aborts. */
  async take(release: string, signal: AbortSignal): Promise<() => void> {
    const { record, turns, awaitsConfirmation, log } = this.context;
    if (!awaitsConfirmation) return turns.take(signal);
    let state: RestartState | 'unknown' | 'denied' = 'unknown';
    let changed = new AbortController();
    const update = (next: typeof state): void => {
      if (state === 'failed' || state === 'denied') return;
      state = next;
      const note = next === 'unknown' || next === 'denied' ? undefined : notes[next];
      if (note !== undefined) log(note);
      changed.abort();
    };
    const deny = (error: Error): void => {
      log(`warning: cannot wait for other instances (${error.message}); grant this token the app's scope`);
      update('denied');
    };
    const subscription = record.state$(release).subscribe({ next: update, error: deny });
    try {
      for (; ; signal.throwIfAborted()) {
        changed = new AbortController();
        const end = await this.attempt(release, state, AbortSignal.any([signal, changed.signal]), deny);
        if (end !== undefined && (state as string) !== 'failed') return end;
        end?.();
      }
    } finally {
      subscription.unsubscribe();
    }
  }

  /** Call when no restart is due any more. */
  reset(): void {
    this.context.turns.reset();
  }

  /** `started`: the first start of the command has succeeded. Never rejects. */
  async report(release: string, result: 'confirmed' | 'failed' | 'started'): Promise<void> {
    const { record, wait } = this.context;
    for (let attempt = 1; ; attempt += 1) {
      try {
        return await (result === 'started' ? record.reportStart(release) : record.report(release, result));
      } catch (error) {
        if (!isTemporary(error) || attempt === reportAttempts) return this.warnUnreported(result, error);
        await wait(retryMs * attempt, never);
      }
    }
  }

  /** Other instances wait for the result of a restart, so an operator needs to know when it is lost. */
  private warnUnreported(result: 'confirmed' | 'failed' | 'started', error: unknown): void {
    const { awaitsConfirmation, log } = this.context;
    const isShuttingDown = isConclaveError(error) && error.code === 'closed';
    if (!awaitsConfirmation || result === 'started' || isShuttingDown) return;
    const reason = error instanceof Error ? error.message : String(error);
    log(
      `warning: cannot tell other instances that the restart is ${result} (${reason}); check them with \`conclave config instances\``,
    );
  }

  /** Undefined when the signal aborts first, or the claim has to be repeated. */
  private async attempt(
    release: string,
    state: RestartState | 'unknown' | 'denied',
    signal: AbortSignal,
    deny: (error: Error) => void,
  ): Promise<(() => void) | undefined> {
    const { record, turns, wait } = this.context;
    if (state === 'own' || state === 'confirmed' || state === 'denied')
      return turns.take(signal).catch(() => undefined);
    // The staggering begins with the confirmation.
    if (state === 'other' || state === 'failed') turns.reset();
    if (state === 'none')
      await record.tryFirst(release).catch((error: Error) => void (isTemporary(error) || deny(error)));
    await wait(state === 'none' ? retryMs : 3_600_000, signal).catch(() => undefined);
    return undefined;
  }
}

function isTemporary(error: unknown): boolean {
  return isConclaveError(error) && (error.retryable || error.code === 'maybe-applied');
}
