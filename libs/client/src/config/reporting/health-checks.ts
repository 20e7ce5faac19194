import { type InstanceHealth, outcomeReasonMax } from '@conclave/config-model';
import { type OnConfigWarning } from '../../base/config-warning.js';
import { InvalidArgumentError } from '../../base/errors.js';
import { type Clock, type Timer } from '../../base/runtime.js';
import { type KnownSecrets } from '../model/known-secrets.js';
import { errorKind, redactReason, type Secret } from '../model/redaction.js';
import { failuresMax } from '../serving/health-verdict.js';
import { type Outcomes } from '../serving/outcomes.js';

/**
 * Checks whether the application works. It fails by throwing, by returning false or `{ healthy: false }`, or by
 * taking more than 5 s. Any other result passes. A `reason` is shown to everyone who can view the app, after
 * decrypted secrets are removed from it.
 */
export type HealthCheck = () => unknown;

/** The result of a check that cannot test the application now. Its round is repeated. */
export const noResult = Symbol('no result');

/** The rollouts in the namespaces of this instance. */
export interface RolloutPresence {
  /** True while any of its namespaces is in a rollout. */
  readonly isActive: boolean;
  /** Identifies the rollouts whose content this instance has received. */
  readonly received: string;
}

export interface HealthDependencies {
  readonly clock: Clock;
  /** No round begins while this is true. */
  readonly isStarting?: () => boolean;
  readonly rollouts: () => RolloutPresence;
  readonly secrets: Pick<KnownSecrets, 'all'>;
  readonly outcomes: Pick<Outcomes, 'beginRound' | 'awaitsHealth'>;
  /** Called when the report may have changed. */
  readonly changed: () => void;
  readonly warn: OnConfigWarning;
}

const timeoutMs = 5_000;
/** Instances outside the cohort also check this often, so the center can recognize a failure of the whole fleet. */
const activeIntervalMs = 2_000;
const idleIntervalMs = 30_000;
/** A release cannot fail on an instance that has never passed, so a warm-up of this many rounds is followed closely. */
const warmUpRounds = 30;

/**
 * Runs the application's health checks for its instance report.
 *
 * Invariant: at most one round runs at a time. A result counts only for the content and the checks with which its
 * round began.
 */
export class HealthChecks {
  private readonly checks = new Set<HealthCheck>();
  private last:
    | { readonly received: string; readonly failures: number; readonly reason?: string }
    | undefined;
  /** The checks whose last call has thrown. */
  private readonly throwing = new WeakSet<HealthCheck>();
  private seen: RolloutPresence | undefined;
  private timer: Timer | undefined;
  /** The callers of `passesNow` that wait for the next round. */
  private waiting: ((hasPassed: boolean) => void)[] = [];
  /** True when the round in progress began before a check was added. */
  private isIncomplete = false;
  /** True when the values have changed since the last round began. */
  private hasNewValues = false;
  /** True while the next round is a whole idle interval after the last one. */
  private isIdle = false;
  private hasPassed = false;
  private isRunning = false;
  private isStopped = false;

  constructor(private readonly context: HealthDependencies) {}

  get count(): number {
    return this.checks.size;
  }

  /** Undefined without a check. */
  get health(): InstanceHealth | undefined {
    const { last } = this;
    if (this.checks.size === 0) return undefined;
    if (last?.received !== this.context.rollouts().received) return { state: 'unknown' };
    if (last.reason === undefined) return { state: 'healthy' };
    return { state: last.failures < failuresMax ? 'failing' : 'unhealthy', reason: last.reason };
  }

  /** @returns a function that removes the check. */
  add(check: HealthCheck): () => void {
    if (typeof check !== 'function')
      throw new InvalidArgumentError('addHealthCheck: the check must be a function');
    this.checks.add(check);
    this.last = undefined;
    this.isIncomplete = true;
    this.schedule(0);
    this.context.changed();
    return () => {
      this.checks.delete(check);
      this.context.changed();
    };
  }

  /** Call it when the application is up. */
  begin(): void {
    this.schedule(0);
  }

  /** Checks at once when a rollout has begun, or has reached or left this instance. */
  refresh(): void {
    if (this.checks.size > 0 && this.isOutdated()) this.schedule(0);
  }

  /** Checks soon after a release, so that its harm, or the recovery, does not go unreported for an idle interval. */
  valuesChanged(): void {
    this.hasNewValues = true;
    if (this.isIdle) this.schedule(activeIntervalMs);
  }

  /** Resolves to the result of a round that begins after this call. It is false during a shutdown. */
  passesNow(): Promise<boolean> {
    if (this.isStopped || this.checks.size === 0) return Promise.resolve(!this.isStopped);
    return new Promise((resolve) => {
      this.waiting.push(resolve);
      this.schedule(0);
    });
  }

  /** An application that is shutting down fails its checks, which says nothing about its configuration. */
  stop(): void {
    this.isStopped = true;
    for (const resolve of this.waiting.splice(0)) resolve(false);
    this.timer?.cancel();
  }

  private isOutdated(): boolean {
    const { isActive, received } = this.context.rollouts();
    return isActive !== this.seen?.isActive || received !== this.seen.received;
  }

  private schedule(ms: number): void {
    if (this.isRunning || this.isStopped || this.context.isStarting?.() === true) return;
    this.isIdle = ms === idleIntervalMs;
    this.timer?.cancel();
    this.timer =
      this.checks.size + this.waiting.length === 0
        ? undefined
        : this.context.clock.setTimer(ms, () => void this.round());
  }

  private async round(): Promise<void> {
    const { isActive, received } = (this.seen = this.context.rollouts());
    const covered = this.waiting.length;
    const record = this.count > 0 ? this.context.outcomes.beginRound() : undefined;
    this.isRunning = true;
    this.isIncomplete = false;
    this.hasNewValues = false;
    const reasons = await Promise.all([...this.checks].map((check) => this.failureOf(check)));
    this.isRunning = false;
    if (this.isStopped) return;
    if (this.isIncomplete) return this.schedule(0);
    if (reasons.includes(noResult)) return this.schedule(activeIntervalMs);
    const reason = reasons.find((each) => typeof each === 'string')?.slice(0, outcomeReasonMax);
    const before = JSON.stringify(this.health);
    const failures = (this.last?.received === received ? this.last.failures : 0) + 1;
    this.last = reason === undefined ? { received, failures: 0 } : { received, failures, reason };
    if (JSON.stringify(this.health) !== before) this.context.changed();
    record?.(reason);
    for (const resolve of this.waiting.splice(0, covered)) resolve(reason === undefined);
    this.hasPassed ||= reason === undefined;
    const isUndecided =
      (reason !== undefined && failures < (this.hasPassed ? failuresMax : warmUpRounds)) ||
      this.context.outcomes.awaitsHealth;
    const intervalMs = isActive || this.hasNewValues || isUndecided ? activeIntervalMs : idleIntervalMs;
    this.schedule(this.isOutdated() || this.waiting.length > 0 ? 0 : intervalMs);
  }

  /** Resolves to the reason of a failure. Never rejects. */
  private failureOf(check: HealthCheck): Promise<string | typeof noResult | undefined> {
    const { secrets } = this.context;
    return new Promise((resolve) => {
      const timer = this.context.clock.setTimer(timeoutMs, () => resolve(`no result within ${timeoutMs} ms`));
      void Promise.resolve()
        .then(check)
        .then((result) => {
          this.throwing.delete(check);
          return result === noResult ? noResult : reasonOfResult(result, secrets.all);
        })
        .then(resolve, (error: unknown) => {
          resolve(reasonOfError(error, secrets.all));
          this.warnOnce(check, error);
        })
        .finally(() => timer.cancel());
    });
  }

  /** The report omits the error's message, so the instance's log is the only place that has it. */
  private warnOnce(check: HealthCheck, error: unknown): void {
    if (this.isStopped || this.throwing.has(check)) return;
    this.throwing.add(check);
    const text = error instanceof Error || typeof error === 'string' ? String(error) : 'it threw no Error';
    const cause = redactReason(text, this.context.secrets.all);
    this.context.warn({
      code: 'health-check-failed',
      message: `a health check has failed (${cause}); if it began with a release, correct the values or roll back`,
    });
  }
}

interface Outcome {
  readonly healthy?: unknown;
  readonly reason?: unknown;
  /** The exception of @nestjs/terminus lists the failed indicators here. */
  readonly response?: { readonly error?: unknown };
}

function reasonOfResult(result: unknown, secrets: readonly Secret[]): string | undefined {
  const { healthy = result, reason } = (result ?? {}) as Outcome;
  if (healthy !== false) return undefined;
  return typeof reason === 'string' ? redactReason(reason, secrets) : 'the check returned false';
}

function reasonOfError(error: unknown, secrets: readonly Secret[]): string {
  const { response } = (error ?? {}) as Outcome;
  const indicators = typeof response?.error === 'object' ? Object.keys(response.error ?? {}) : [];
  if (indicators.length > 0) return `down: ${redactReason(indicators.join(', '), secrets)}`;
  return `the check threw ${errorKind(error, secrets)}`;
}
