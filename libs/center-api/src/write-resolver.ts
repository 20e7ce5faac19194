import { CenterError, type Failure } from './failure.js';
import { type CenterReads, type Conclusion, concludeInterrupted, isRelease } from './interrupted-write.js';
import { type CreateRollback } from './release.js';
import { type AppliedAction, type RequestOutcome } from './request-outcome.js';
import { type ResolveOptions, type ResolveProgress, type ResolveTimers } from './resolve-options.js';
import { type CenterRequest, isWrite, type Transport, unknownOutcome } from './transport.js';
import { explainUnsupported, upgradeAdvice } from './unsupported.js';

/** Longer than a center retries a write, and shorter than the minute for which it keeps a response. */
const responseTimeoutMs = 45_000;
const queryTimeoutMs = 15_000;
const pauseMs = 500;
const sendsMax = 3;
/** A center forgets a write after five minutes, and then reports it as not applied. */
const memoryMs = 270_000;

/** These change who the caller is, and a center finds a request only for the user who sent it. */
const identityPaths = /^\/(session|securing)$/;

const systemTimers: ResolveTimers = {
  // Unlike a monotonic clock, it includes the time for which the machine was suspended.
  now: () => Date.now(),
  after(ms, callback) {
    const timer = setTimeout(callback, ms);
    return () => clearTimeout(timer);
  },
};

interface LostWrite {
  readonly id: string;
  readonly sentAt: number;
  readonly cause: CenterError;
}

export function isResolvable(request: CenterRequest): boolean {
  return isWrite(request) && !identityPaths.test(request.path);
}

function isRevocation({ method, path }: CenterRequest): boolean {
  return (
    (method === 'DELETE' && /^\/(tokens|users)\//.test(path)) ||
    /^\/(session|users\/[^/]+)\/password$/.test(path)
  );
}

export function outcomeRequest(id: string): CenterRequest {
  return { method: 'POST', path: `/requests/${encodeURIComponent(id)}/outcome`, body: {} };
}

/**
 * Sends writes with an ID, and requests the outcome of those whose response is lost.
 *
 * Invariant: a write is sent again only after a center has cancelled its previous ID.
 */
export class WriteResolver {
  private readonly timers: ResolveTimers;

  /** @param readsWith creates reads that the signal aborts. */
  constructor(
    private readonly transport: Transport,
    private readonly readsWith: (signal: AbortSignal) => CenterReads,
    private readonly options: ResolveOptions,
  ) {
    this.timers = options.timers ?? systemTimers;
  }

  /** @param sends how often the write may still be sent. */
  async send<T>(request: CenterRequest, sends = sendsMax): Promise<T> {
    const sentAt = this.timers.now();
    let id = '';
    // A center that has rejected an ID would report that failure, even if the next center applied the write.
    const newId = (): string => (id = randomId());
    try {
      return await this.within(responseTimeoutMs, (signal) =>
        this.transport.send<T>(request, { newId, signal }),
      );
    } catch (cause) {
      if (!(cause instanceof CenterError)) throw cause;
      // A full store has no room for the record of an ID, which must not keep anyone's access alive.
      if (cause.reason === 'store-full' && isRevocation(request)) return this.transport.send<T>(request);
      if (cause.code !== 'unknown-outcome') throw cause;
      return this.recover(request, { id, sentAt, cause }, sends - 1);
    }
  }

  private async recover<T>(request: CenterRequest, lost: LostWrite, sends: number): Promise<T> {
    this.report('lost', lost.id, 'the response was lost; requesting the outcome from the config center');
    const conclusion = await this.resolve(request, lost);
    if (conclusion.state === 'applied') {
      this.report('resolved', lost.id, 'the request had succeeded');
      return conclusion.result as T;
    }
    if (conclusion.state === 'repeatable') return this.repeat(request, lost, sends);
    if (sends === 0 || isUnpinnedRollback(request)) throw errorOf(notApplied(request), lost);
    this.report('resending', lost.id, 'the request was not applied; sending it again');
    return this.send(request, sends);
  }

  /** The first request has written, so a repetition that gets nowhere must not claim that nothing was changed. */
  private async repeat<T>(request: CenterRequest, lost: LostWrite, sends: number): Promise<T> {
    const unconfirmed = unresolved(lost, 'repeating the interrupted request did not succeed');
    if (sends === 0) throw unconfirmed;
    this.report('resending', lost.id, 'the request was interrupted, and is safe to repeat; sending it again');
    return this.send<T>(request, sends).catch((error: unknown) => {
      if (!(error instanceof CenterError)) throw error;
      if (error.reason === 'unsupported')
        throw unresolved(lost, `the config center does not know the repeated request (${upgradeAdvice})`);
      throw isTransient(error) ? unconfirmed : error;
    });
  }

  /** @throws CenterError (rejects): the write's own failure, or `unknown-outcome`. */
  private async resolve(request: CenterRequest, lost: LostWrite): Promise<Conclusion> {
    const outcome = await this.outcomeOf(lost);
    switch (outcome?.state) {
      case 'succeeded':
        return { state: 'applied', result: outcome.body === '' ? undefined : JSON.parse(outcome.body) };
      case 'failed':
        this.report('resolved', lost.id, 'the request had failed');
        throw new CenterError(explainUnsupported(outcome.failure, request.path));
      case 'not-applied':
        if (this.timers.now() - lost.sentAt < memoryMs) return outcome;
        throw unresolved(lost, 'the config center no longer has a record of the request');
      case 'interrupted': {
        const conclusion = await concludeInterrupted(request, outcome, (read) =>
          this.within(queryTimeoutMs, (signal) => read(this.readsWith(signal))).catch(() => undefined),
        );
        if (conclusion.state !== 'unknown') return conclusion;
        throw errorOf(unknownOutcome(interruptedText(outcome.actions)), lost);
      }
      case undefined:
      default:
        throw unresolved(lost, 'this client cannot read the outcome that the config center reported');
    }
  }

  private async outcomeOf(lost: LostWrite): Promise<RequestOutcome | undefined> {
    const { timeoutMs = 60_000 } = this.options;
    const deadline = this.timers.now() + timeoutMs;
    for (let isFirst = true; ; isFirst = false) {
      const limitMs = Math.min(queryTimeoutMs, Math.max(deadline - this.timers.now(), pauseMs));
      try {
        return await this.within(limitMs, (signal) =>
          this.transport.send(outcomeRequest(lost.id), { signal }),
        );
      } catch (error) {
        if (!(error instanceof CenterError)) throw error;
        if (!isTransient(error)) throw unresolved(lost, rejectionText(error));
      }
      const seconds = Math.round(timeoutMs / 1_000);
      if (this.timers.now() >= deadline)
        throw unresolved(lost, `the config center was unavailable for ${seconds} s`);
      if (isFirst) this.report('waiting', lost.id, `waiting up to ${seconds} s for the config center`);
      await new Promise<void>((resolve) => void this.timers.after(pauseMs, resolve));
    }
  }

  private async within<T>(ms: number, work: (signal: AbortSignal) => Promise<T>): Promise<T> {
    const controller = new AbortController();
    const cancel = this.timers.after(ms, () => controller.abort());
    try {
      return await work(controller.signal);
    } finally {
      cancel();
    }
  }

  private report(state: ResolveProgress['state'], requestId: string, message: string): void {
    try {
      this.options.onProgress?.({ state, requestId, message });
    } catch {
      // The error of a callback would hide the outcome of the write.
    }
  }
}

/** Pages on plain HTTP origins have no `crypto.randomUUID`. */
function randomId(): string {
  const bytes = crypto.getRandomValues(new Uint8Array(16));
  return Array.from(bytes, (byte) => byte.toString(16).padStart(2, '0')).join('');
}

/** Sent later, it could undo another release than the one that the caller meant. */
function isUnpinnedRollback({ path, body }: CenterRequest): boolean {
  if (path !== '/rollbacks') return false;
  const { to, seenRelease } = body as CreateRollback;
  return to === undefined && seenRelease === undefined;
}

/** A proxy without a running center may respond with any status. */
function isTransient({ code, reason }: CenterError): boolean {
  return code === 'unavailable' || reason === 'not-a-center';
}

function rejectionText({ reason, message }: CenterError): string {
  return reason === 'unsupported'
    ? `the config center cannot report outcomes (${upgradeAdvice})`
    : `the request for the outcome failed (${message})`;
}

function interruptedText(actions: readonly AppliedAction[]): string {
  const audited = [...new Set(actions.map(({ action }) => action))].join(', ');
  const record = audited === '' ? '' : ` (audited: ${audited})`;
  return `the request was applied fully or in part${record}, but the config center no longer has its response`;
}

function notApplied(request: CenterRequest): Failure {
  const effect = isRelease(request) ? 'nothing was released' : 'nothing was changed';
  return { code: 'unavailable', message: `the config center did not complete the request; ${effect}; retry` };
}

function unresolved(lost: LostWrite, why: string): CenterError {
  return errorOf(unknownOutcome(`the response was lost, and ${why}`), lost);
}

function errorOf(failure: Failure, { id, cause }: LostWrite): CenterError {
  return new CenterError(failure, { cause, requestId: id });
}
