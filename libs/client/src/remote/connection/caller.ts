import { type etcdserverpb, GrpcStatus } from '@conclave/protocol';
import { Backoff, type BackoffOptions } from '../../base/backoff.js';
import { abortable, pause, throwIfCancelled } from '../../base/cancellation.js';
import {
  classify,
  type Failure,
  maybeApplied,
  outcomeUnknown,
  toConclaveError,
} from '../../base/error-mapping.js';
import { asConclaveError } from '../../base/error-mapping.js';
import {
  type ConclaveError,
  isConclaveError,
  MaybeAppliedError,
  StoreReplacedError,
  TimeoutError,
  TlsError,
} from '../../base/errors.js';
import {
  type CallOptions,
  extraMetadata,
  type InternalCallOptions,
  repeatable,
} from '../../base/kv-store.js';
import { type Runtime } from '../../base/runtime.js';
import { type Steps } from '../../base/sliced-work.js';
import { whenAborted } from '../../base/stop.js';
import { type Metadata, TransportError } from '../../base/transport.js';
import { type Authorization, type Tokens } from '../auth/tokens.js';
import { type ClusterConnection } from './connection.js';
import { type Link } from './link.js';
import { type RetryBudget } from './retry-budget.js';
import { type ReadMark } from './store-identity.js';

/** One gRPC method: its path, its codecs, and what repeating a call would do. */
export interface MessageCodec<Q, S> {
  readonly path: string;
  /**
   * `read`: the call changes nothing. `harmless`: calling twice has the same effect as calling once. `write`:
   * the call must not be made twice.
   */
  readonly repeat: 'read' | 'harmless' | 'write';
  encode(message: Q): Uint8Array;
  decode(bytes: Uint8Array): S;
  /** Decodes a large message of a stream. */
  readonly decodeInSteps?: (bytes: Uint8Array) => Steps<S>;
  /** Called when a `harmless` call is retried after an attempt that may have been applied. */
  readonly onMaybeApplied?: () => void;
}

export interface CallerOptions {
  readonly runtime: Runtime;
  readonly requestTimeoutMs: number;
  readonly retry: BackoffOptions;
  readonly tokens: Tokens;
  readonly budget: RetryBudget;
  /**
   * False: where a call allows it, an answer from a lagging member is accepted even if it is older than what
   * the client has seen.
   */
  readonly monotonicReads: boolean;
  /** Called before a call is made again. */
  readonly onRetry?: (path: string) => void;
}

/**
 * How often one call renews its token without a delay. If users or roles change more often than that, the call
 * backs off like any other retry.
 */
const renewalsPerCall = 2;

interface Headed {
  readonly header: etcdserverpb.ResponseHeader | undefined;
}

interface AuthorizedLink {
  readonly link: Link;
  readonly authorization: Authorization;
}

/** One call with all its attempts. */
interface Attempts {
  /** The time on the monotonic clock at which the call gives up. */
  readonly deadline: number;
  readonly signal: AbortSignal | undefined;
  readonly isRepeatable: boolean;
  readonly metadata: Metadata | undefined;
  /** Undefined until an attempt has failed. */
  backoff: Backoff | undefined;
  renewals: number;
}

/**
 * Unary calls with fail-over. Calls that change nothing, and calls that provably never reached a member, are
 * retried until the timeout or until the retry budget is used up. A write with an unknown outcome ends in
 * MaybeAppliedError at once.
 */
export class Caller {
  constructor(
    private readonly connection: ClusterConnection,
    private readonly options: CallerOptions,
  ) {}

  /**
   * @param older says what it means when the answer is older than the revision that was known before the
   * call. `false`: the store was replaced. `true`: the member lags, so the result is undefined. `'ignored'`:
   * nothing.
   * @throws ConclaveError (rejects).
   */
  async call<Q, S extends Headed>(
    codec: MessageCodec<Q, S>,
    request: Q,
    call: CallOptions | undefined,
    older: boolean | 'ignored',
  ): Promise<S | undefined> {
    const { tokens } = this.options;
    const attempts = this.begin(call);
    for (;;) {
      throwIfCancelled(attempts.signal);
      const link = await this.linkBefore(codec.path, attempts);
      let used: Authorization | undefined;
      try {
        used = tokens.now() ?? (await this.before(codec.path, attempts, () => tokens.on(link)));
        const mark = this.connection.identity.mark();
        const answer = codec.decode(await this.send(codec, request, link, used, attempts));
        tokens.accepted(used);
        return this.admit(codec, answer, mark, older, link) ? answer : undefined;
      } catch (caught) {
        if (!(caught instanceof TransportError)) throw asConclaveError(caught);
        await this.afterFailure(codec, link, caught, used, attempts);
      }
    }
  }

  /**
   * Calls one member over a separate connection, without failover. Only a rejected token is retried.
   *
   * @param login `on demand` logs in only if the member requires it, because a login needs a quorum.
   * @throws ConclaveError (rejects).
   */
  async callMember<Q, S>(
    endpoint: string,
    codec: MessageCodec<Q, S>,
    request: Q,
    call: CallOptions | undefined,
    login: 'first' | 'on demand' = 'first',
  ): Promise<S> {
    const { tokens } = this.options;
    const attempts = this.begin(call);
    for (; ; attempts.renewals += 1) {
      throwIfCancelled(attempts.signal);
      const withoutLogin = login === 'on demand' && attempts.renewals === 0 ? tokens.anonymous : undefined;
      // A learner cannot issue a token, so it comes from the client's own connection.
      const used =
        tokens.now() ?? withoutLogin ?? (await this.authorized(codec.path, attempts)).authorization;
      try {
        const bytes = await this.connection.dialer.withLink(endpoint, (link) =>
          this.send(codec, request, link, used, attempts),
        );
        tokens.accepted(used);
        return codec.decode(bytes);
      } catch (caught) {
        if (!(caught instanceof TransportError)) throw asConclaveError(caught);
        throwIfCancelled(attempts.signal);
        if (tokens.judge(used, caught) === 'renewable' && attempts.renewals < renewalsPerCall) continue;
        const failure = classify(caught);
        if (failure.member === 'silent') void this.connection.checkToken();
        this.throwIfEnded(codec, failure, endpoint);
        throw toConclaveError(caught, endpoint);
      }
    }
  }

  /** Waits for a link and a token, for a stream. @throws ConclaveError (rejects). */
  prepareStream(path: string, call: CallOptions | undefined): Promise<AuthorizedLink> {
    return this.authorized(path, this.begin(call));
  }

  /** As {@link prepareStream}, for a stream without a time limit, which would hang forever with an outdated token. */
  async prepareUnlimitedStream(path: string, call: CallOptions | undefined): Promise<AuthorizedLink> {
    const attempts = this.begin(call);
    const { link } = await this.authorized(path, attempts);
    await this.before(path, attempts, () => this.connection.checkToken(link));
    return this.authorized(path, attempts);
  }

  private async authorized(path: string, attempts: Attempts): Promise<AuthorizedLink> {
    const link = await this.linkBefore(path, attempts);
    try {
      return { link, authorization: await this.before(path, attempts, () => this.options.tokens.on(link)) };
    } catch (error) {
      throw asConclaveError(error);
    }
  }

  private begin(call: InternalCallOptions | undefined): Attempts {
    const { runtime, requestTimeoutMs } = this.options;
    return {
      deadline: runtime.clock.monotonic() + (call?.timeoutMs ?? requestTimeoutMs),
      signal: call?.signal,
      isRepeatable: call?.[repeatable] === true,
      metadata: call?.[extraMetadata],
      backoff: undefined,
      renewals: 0,
    };
  }

  private send<Q, S>(
    codec: MessageCodec<Q, S>,
    request: Q,
    link: Link,
    authorization: Authorization,
    { deadline, signal, isRepeatable, metadata: extra }: Attempts,
  ): Promise<Uint8Array> {
    const metadata = extra === undefined ? authorization.metadata : { ...extra, ...authorization.metadata };
    const timeoutMs = Math.max(1, deadline - this.options.runtime.clock.monotonic());
    const options = signal === undefined ? { metadata, timeoutMs } : { metadata, timeoutMs, signal };
    return link.unary(codec.path, codec.encode(request), options, isRepeatable || codec.repeat !== 'write');
  }

  /** Resolves when the call is to be tried again. @throws ConclaveError (rejects) when it is not. */
  private async afterFailure<Q, S>(
    codec: MessageCodec<Q, S>,
    link: Link,
    error: TransportError,
    used: Authorization | undefined,
    attempts: Attempts,
  ): Promise<void> {
    const { runtime, tokens, budget, retry } = this.options;
    // The member checks the token before it does anything, so repeating is safe for writes as well.
    if (
      used !== undefined &&
      tokens.judge(used, error) === 'renewable' &&
      attempts.renewals < renewalsPerCall
    ) {
      attempts.renewals += 1;
      return;
    }
    const failure = classify(error);
    // A failed login is reported for its own link, which may be an earlier one.
    if (used !== undefined) this.connection.report(link, failure);
    if (error.code === GrpcStatus.Canceled) throwIfCancelled(attempts.signal);
    this.throwIfEnded(codec, failure, link.endpoint);
    const mayRetry = failure.notApplied || (codec.repeat !== 'write' && failure.transient);
    if (!mayRetry) throw toConclaveError(error, link.endpoint);
    attempts.backoff ??= new Backoff(retry, runtime.random);
    const delayMs = attempts.backoff.next();
    const isLate = runtime.clock.monotonic() + delayMs >= attempts.deadline;
    if (isLate || !budget.take()) throw toConclaveError(error, link.endpoint);
    if (outcomeUnknown(failure)) codec.onMaybeApplied?.();
    this.options.onRetry?.(codec.path);
    // After the close, the timer of the pause does not keep the process running.
    await abortable(pause(runtime.clock, delayMs, attempts.signal), this.connection.closed);
  }

  /** @throws MaybeAppliedError for a write with an unknown outcome; otherwise ClosedError if the client is closed. */
  private throwIfEnded<Q, S>(codec: MessageCodec<Q, S>, failure: Failure, endpoint: string): void {
    if (codec.repeat === 'write' && outcomeUnknown(failure))
      throw maybeApplied(codec.path, failure.error, endpoint);
    throwIfCancelled(this.connection.closed);
  }

  private admit<Q, S extends Headed>(
    codec: MessageCodec<Q, S>,
    answer: S,
    mark: ReadMark,
    older: boolean | 'ignored',
    link: Link,
  ): boolean {
    const { identity } = this.connection;
    link.noteHeader(answer.header);
    const known = older === 'ignored' ? { ...mark, revision: 0n } : mark;
    const verdict = identity.admit(answer.header, known);
    if (verdict === 'ok') return true;
    if (verdict === 'behind' && older === true) return !this.options.monotonicReads;
    const error = new StoreReplacedError(
      verdict === 'foreign'
        ? `${link.endpoint} responded for another cluster`
        : `${link.endpoint} responded at revision ${answer.header?.revision}, after revision ${mark.revision} had been seen`,
      { endpoint: link.endpoint },
    );
    if (verdict === 'behind' && answer.header !== undefined) {
      identity.adopt(answer.header.cluster_id, answer.header.revision);
    }
    // Another cluster answers behind this address. The client connects again, to find out whether the known
    // cluster still exists elsewhere.
    if (verdict === 'foreign') this.connection.drop(link, error);
    if (codec.repeat !== 'write') throw error;
    // That store has executed the write, so the error must not be retryable.
    throw new MaybeAppliedError(
      `${codec.path} was executed by a replaced store (${error.message}); read the store before you retry`,
      { cause: error, endpoint: link.endpoint },
    );
  }

  /** Waits for a link until the deadline. Nothing was sent so far, so a failure here is always retryable. */
  private linkBefore(path: string, attempts: Attempts): Link | Promise<Link> {
    const { connection } = this;
    // A write that is sent over a dead connection has an unknown outcome, and cannot be retried.
    const verification = connection.verification();
    if (verification !== undefined)
      return this.before(path, attempts, (signal) => verification.then(() => connection.acquire(signal)));
    return connection.current() ?? this.before(path, attempts, (signal) => connection.acquire(signal));
  }

  /**
   * Runs a step that must be done before the request can be sent. Rejects at the deadline, or when the call
   * is aborted.
   */
  private async before<T>(
    path: string,
    { deadline, signal }: Attempts,
    find: (signal: AbortSignal) => Promise<T>,
  ): Promise<T> {
    const { clock } = this.options.runtime;
    const late = new AbortController();
    const timer = clock.setTimer(deadline - clock.monotonic(), () => late.abort(this.neverSent(path)));
    const forget = whenAborted(signal, () => late.abort(signal?.reason));
    try {
      return await abortable(find(late.signal), late.signal);
    } finally {
      timer.cancel();
      forget();
    }
  }

  private neverSent(path: string): ConclaveError {
    const connected = this.connection.current()?.endpoint;
    if (connected !== undefined) {
      const problem =
        this.connection.verification() === undefined
          ? (this.options.tokens.secretProblem ??
            `authentication at ${connected} timed out; the cluster may have no quorum`)
          : `${connected} has not responded since this process was frozen or blocked; retry the call`;
      return new TimeoutError(`${path} was not sent: ${problem}`, { endpoint: connected });
    }
    const cause = this.connection.failure;
    const endpoint = isConclaveError(cause) ? cause.endpoint : undefined;
    const details = { cause, ...(endpoint === undefined ? {} : { endpoint }) };
    const message = `${path} was not sent: no member could be reached in time (${cause.message})`;
    // Waiting longer would not help: the certificates have to be repaired.
    if (cause instanceof TlsError) return new TlsError(cause.problem, message, details);
    return new TimeoutError(message, details);
  }
}
