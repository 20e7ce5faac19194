import { isConclaveError } from '@conclave/client';
import { type RestartRecord, type RestartState } from './restart-record.js';
import { type RestartTurns, type Turn, withoutLock } from './restart-turns.js';

export interface GateContext {
  readonly record: Pick<
    RestartRecord,
    'state$' | 'tryFirst' | 'takeOver' | 'takeOverEarlier' | 'reopen' | 'report' | 'reportStart'
  >;
  readonly turns: Pick<RestartTurns, 'take' | 'reset'>;
  /** False with an explicit `--stagger`, which is the longest wait whatever the other instances do. */
  readonly awaitsConfirmation: boolean;
  readonly log: (message: string) => void;
  /** Rejects when the signal aborts. */
  readonly wait: (ms: number, signal: AbortSignal) => Promise<void>;
}

interface Attempt {
  readonly release: string;
  readonly state: RestartState | 'unknown' | 'denied';
  readonly deny: (error: Error) => void;
  readonly held: Turn | undefined;
}

const retryMs = 1_000;
/** The store normally responds at once. */
const silenceMs = 10_000;
const reportAttempts = 5;
const never = new AbortController().signal;

const notes: Readonly<Partial<Record<RestartState, string>>> = {
  other: 'waiting until another instance has confirmed it',
  failed:
    'not restarting, because another instance has failed with it; roll back, or release corrected values',
};

/** Lets one instance restart for a release first. The others follow after its success, and none after any failure. */
export class RestartGate {
  /** A report waits for it, because a claim that arrived later would replace the confirmation. */
  private reopening: Promise<void> = Promise.resolve();

  constructor(private readonly context: GateContext) {}

  /**
   * Resolves to undefined when an instance has failed with the release. Rejects only when the signal aborts.
   *
   * @param held the turn of an earlier restart that is not up. This instance may be down already, so it tries first.
   * @param isDown true if the command is known to be down. It then tries first even without the lock.
   */
  async take(release: string, signal: AbortSignal, held?: Turn, isDown = false): Promise<Turn | undefined> {
    const { record, turns, awaitsConfirmation, log } = this.context;
    const ownTurn = isDown ? withoutLock : undefined;
    if (!awaitsConfirmation) return held ?? ownTurn ?? turns.take(signal);
    let state: Attempt['state'] = 'unknown';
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
      for (; (state as string) !== 'failed'; signal.throwIfAborted()) {
        changed = new AbortController();
        const step = { release, state, deny, held: keptIfExclusive(held) ?? ownTurn };
        const turn = await this.attempt(step, AbortSignal.any([signal, changed.signal]));
        if (turn !== undefined && (state as string) !== 'failed') return turn;
        turn?.end();
      }
      turns.reset();
      return undefined;
    } finally {
      subscription.unsubscribe();
    }
  }

  /** Makes the instances that have not restarted for the release wait, until the result of this restart is reported. */
  holdBack(release: string, ended: AbortSignal): void {
    const { record, awaitsConfirmation } = this.context;
    if (!awaitsConfirmation || ended.aborted) return;
    // An instance that was restarting at the same time can confirm the release again. `take` has warned of any error.
    const subscription = record.state$(release).subscribe({
      next: (state) => {
        if (state === 'confirmed') this.reopening = this.reopening.then(() => this.reopen(release, ended));
      },
      error: () => undefined,
    });
    ended.addEventListener('abort', () => subscription.unsubscribe());
  }

  /** Call when no restart is due any more. */
  reset(): void {
    this.context.turns.reset();
  }

  /** `started`: the first start of the command has succeeded. Never rejects. */
  async report(release: string, result: 'confirmed' | 'failed' | 'started'): Promise<void> {
    const { record, wait } = this.context;
    await this.reopening;
    for (let attempt = 1; ; attempt += 1) {
      try {
        return await (result === 'started' ? record.reportStart(release) : record.report(release, result));
      } catch (error) {
        if (!isTemporary(error) || attempt === reportAttempts) return this.warnUnreported(result, error);
        await wait(retryMs * attempt, never);
      }
    }
  }

  /** Never rejects. */
  private async reopen(release: string, ended: AbortSignal): Promise<void> {
    const { record, wait } = this.context;
    while (!ended.aborted) {
      try {
        return await record.reopen(release);
      } catch (error) {
        if (!isTemporary(error)) return this.warnUnreported('late', error);
        await wait(retryMs, ended).catch(() => undefined);
      }
    }
  }

  /** Other instances act on the state of a restart, so an operator needs to know when it does not reach them. */
  private warnUnreported(result: 'confirmed' | 'failed' | 'started' | 'late', error: unknown): void {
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
    { release, state, deny, held }: Attempt,
    signal: AbortSignal,
  ): Promise<Turn | undefined> {
    const { record, turns, wait } = this.context;
    // The first to try must not stop while another instance is still down from an earlier release.
    if (state === 'own' || state === 'confirmed' || state === 'denied')
      return held ?? turns.take(signal, state === 'own').catch(() => undefined);
    // The staggering begins with the confirmation.
    if (state === 'other') turns.reset();
    const claims = state === 'none' || (state === 'other' && held !== undefined);
    if (claims)
      await (held ? record.takeOver(release) : record.tryFirst(release)).catch(
        (error: Error) => void (isTemporary(error) || deny(error)),
      );
    const retries = claims || (state === 'other' && (await this.takeOverEarlier(release)) === 'retry');
    if (state === 'unknown') await this.warnOfSilence(signal);
    await wait(retries ? retryMs : 3_600_000, signal).catch(() => undefined);
    return undefined;
  }

  /** After a permanent error, this instance waits like one that started before the claim. */
  private async takeOverEarlier(release: string): Promise<'done' | 'retry'> {
    const { record, log } = this.context;
    try {
      await record.takeOverEarlier(release);
    } catch (error) {
      if (isTemporary(error)) return 'retry';
      const reason = error instanceof Error ? error.message : String(error);
      log(
        `warning: cannot replace the instance that restarts first (${reason}); if that one has stopped, start the rollout again`,
      );
    }
    return 'done';
  }

  private warnOfSilence(signal: AbortSignal): Promise<void> {
    const { wait, log } = this.context;
    const message =
      'warning: the store does not respond, so the restart waits for it; the command keeps running';
    return wait(silenceMs, signal).then(
      () => log(message),
      () => undefined,
    );
  }
}

/** A lock that is in doubt is released, because this instance would otherwise queue behind it. */
function keptIfExclusive(turn: Turn | undefined): Turn | undefined {
  if (turn?.isExclusive() === true) return turn;
  turn?.end();
  return undefined;
}

function isTemporary(error: unknown): boolean {
  return isConclaveError(error) && (error.retryable || error.code === 'maybe-applied');
}
