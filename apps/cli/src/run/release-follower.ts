import { once } from 'node:events';
import { isDeepStrictEqual } from 'node:util';
import { type Checks } from './checks.js';
import { FileWriteError } from './config-file.js';
import { type AwaitUp, type Installation } from './installation.js';
import { isSame, type Rendering } from './rendering.js';
import { type RestartGate } from './restart-gate.js';
import { type RunHost } from './run-host.js';
import { type RunPlan } from './run-plan.js';
import { type TurnKeeper } from './turn-keeper.js';

export interface FollowerContext {
  readonly plan: RunPlan;
  readonly installation: Installation;
  readonly checks: Pick<Checks, 'validate'>;
  readonly wait: RunHost['wait'];
  readonly turns: RestartGate;
  readonly keeper: TurnKeeper;
  /** Resolves to undefined when the application is up with this configuration, and otherwise to the reason. */
  readonly awaitUp: (
    rendering: Rendering,
    signal: AbortSignal,
    onLate?: () => void,
  ) => Promise<string | undefined>;
  /** True while the command is known to be starting, and takes much longer than usual. */
  readonly isLate: () => boolean;
  readonly onRestart: (state: 'in-progress' | 'failed' | undefined) => void;
  readonly log: (message: string) => void;
}

const firstRetryMs = 1_000;
const lastRetryMs = 30_000;

/** The pause after a number of consecutive failures to install a configuration. */
function retryMsAfter(failures: number): number {
  return Math.min(firstRetryMs * 2 ** (failures - 1), lastRetryMs);
}

/** Empty accepts a release. `pending` neither accepts nor rejects it. */
type Verdict = readonly string[] | 'pending';

/** Receives the result of `--check`, before the command gets the candidate. */
type OnChecked = (hasPassed: boolean) => void;

/**
 * Applies releases to the command. It is the SDK's validator, so the SDK reports a release only after
 * the command has survived it, and after a restart only when the application is up.
 *
 * Invariants: one task runs at a time, and a change settles before the next begins. While no candidate is
 * queued, the command has the configuration that the SDK has accepted, or is on its way back to it.
 */
export class ReleaseFollower {
  private finish: () => void = () => undefined;
  private fail: (error: unknown) => void = () => undefined;
  /** Resolves when no command is running and none will be started. */
  readonly finished = new Promise<void>((resolve, reject) => {
    [this.finish, this.fail] = [resolve, reject];
  });
  private isFinished = false;
  private queue: Promise<unknown> = Promise.resolve();
  private candidates = 0;
  /** The SDK's current configuration; `none` if it has nothing usable, and undefined before it has decided. */
  private accepted: Rendering | 'none' | undefined;
  private failedCheck: Rendering | undefined;
  /** Ends the wait for a restarted application, when another configuration is to replace it. */
  private replaced = new AbortController();
  /** The configuration of a restart whose wait has ended that way, so that it has no result. */
  private interrupted: Rendering | undefined;
  /** The configuration with which the last restart has succeeded, until `takeRestart` is called. */
  private restarted: Rendering | undefined;
  /** The last candidate, if its restart has failed. The SDK proposes it again when the app gets a new data key. */
  private failedRestart:
    | { readonly candidate: Rendering; readonly violations: readonly string[] }
    | undefined;
  /** The failed attempts to return to the accepted configuration, and what cancels the wait for the next one. */
  private failedReturn: { readonly failures: number; readonly retry: AbortController } | undefined;

  constructor(private readonly context: FollowerContext) {}

  /** Resolves to the violations. For a pending release it never settles; the SDK drops it for the next one. */
  async propose(candidate: Rendering, signal: AbortSignal, checked: OnChecked): Promise<readonly string[]> {
    this.candidates++;
    if (!isSame(candidate, this.context.installation.current)) this.replaced.abort();
    try {
      const verdict = await this.enqueue(() => this.apply(candidate, signal, checked));
      if (verdict !== 'pending') return verdict;
    } finally {
      this.candidates--;
      this.reconcileSoon();
    }
    return new Promise(() => undefined);
  }

  /** At the start, this can be the cached configuration, which has only been checked. */
  accept(rendering: Rendering | 'none'): void {
    this.accepted = rendering;
    this.reconcileSoon();
  }

  /** False while the command has a configuration that the SDK does not report. */
  get runsAccepted(): boolean {
    return typeof this.accepted === 'object' && isSame(this.accepted, this.context.installation.current);
  }

  /** True once, for the configuration that a restart has confirmed. */
  takeRestart(accepted: Rendering): boolean {
    const isConfirmed = isSame(accepted, this.restarted);
    if (isConfirmed) this.restarted = undefined;
    return isConfirmed;
  }

  reconcileSoon(): void {
    void this.enqueue(async () => {
      const { failures = 0, retry } = this.failedReturn ?? {};
      retry?.abort();
      this.failedReturn = undefined;
      await this.reconcile().catch((error: unknown) => this.onError(error, failures + 1));
    });
  }

  private enqueue<T>(task: () => Promise<T>): Promise<T> {
    const result = this.queue.then(task);
    // The SDK processes a verdict before the next task begins.
    this.queue = result.catch(() => undefined).then(() => this.context.wait(0));
    return result;
  }

  private async apply(candidate: Rendering, superseded: AbortSignal, checked: OnChecked): Promise<Verdict> {
    const { installation } = this.context;
    if (await this.isOver()) return 'pending';
    const failed = this.failedRestart;
    if (failed?.candidate.id === candidate.id && isSame(candidate, failed.candidate))
      return failed.violations;
    this.failedRestart = undefined;
    this.context.onRestart(undefined);
    if (isSame(candidate, installation.current)) {
      this.context.turns.reset();
      // Only live variables differ. The command needs no change, but its next start gets them.
      const violations = isDeepStrictEqual(candidate.variables, installation.current?.variables)
        ? []
        : await this.context.checks.validate(candidate, installation.current, superseded);
      checked(violations.length === 0);
      if (violations.length > 0) return violations;
      return this.interrupted === installation.current && !superseded.aborted
        ? this.restart(candidate, 'resume')
        : this.verdictOn(candidate);
    }
    const exited = installation.isRunning && installation.child ? [installation.child.exited] : [];
    const signal = AbortSignal.any([superseded, installation.stopping, ...exited]);
    try {
      return await this.changeWithRetries(candidate, signal, checked);
    } catch (error) {
      if (signal.aborted) return 'pending';
      throw error;
    }
  }

  /** A write error is not the release's fault, so the release stays pending while the command keeps running. */
  private async changeWithRetries(
    candidate: Rendering,
    signal: AbortSignal,
    checked: OnChecked,
  ): Promise<Verdict> {
    for (let failures = 1; ; failures++) {
      try {
        return await this.change(candidate, signal, checked);
      } catch (error) {
        if (!(error instanceof FileWriteError) || !this.context.installation.isRunning) throw error;
        const waitMs = retryMsAfter(failures);
        this.context.log(`${error.message}; retrying ${candidate.label} in ${waitMs / 1_000} s`);
        await this.context.wait(waitMs, signal);
      }
    }
  }

  private async change(candidate: Rendering, signal: AbortSignal, checked: OnChecked): Promise<Verdict> {
    const { installation, checks, plan } = this.context;
    signal.throwIfAborted();
    const violations = await checks.validate(candidate, installation.current, signal);
    signal.throwIfAborted();
    checked(violations.length === 0);
    const step = installation.stepTo(candidate);
    if (violations.length > 0) {
      this.failedCheck = candidate;
      // After rejecting its first release the SDK reports the cached one, which this command could not be given.
      return step === 'unavailable' && this.accepted === undefined ? 'pending' : violations;
    }
    if (step === 'unavailable') {
      this.context.log(
        `${candidate.label} takes effect at the next start; pass --restart to apply releases at once`,
      );
      return 'pending';
    }
    if (step === 'restart' && !(await this.takeTurn(candidate, signal))) return 'pending';
    const before = installation.current;
    const isFirst = installation.child === undefined;
    let verdict: Verdict | undefined;
    try {
      signal.throwIfAborted();
      if (plan.restarts && !isFirst && step !== 'reload') verdict = await this.restart(candidate, step);
      else {
        await installation.install(candidate, step);
        verdict = await this.verdictOn(candidate);
      }
      if (!isFirst && verdict.length === 0) this.context.log(`applied ${candidate.label}`);
      return verdict;
    } finally {
      if (verdict?.length === 0 || installation.current === before) this.endTurnIfRunning();
    }
  }

  /** For a release with which another instance has failed, it resolves to false if this one must recover, or never. */
  private async takeTurn(candidate: Rendering, signal: AbortSignal): Promise<boolean> {
    const { installation, turns, keeper, awaitUp, isLate, log } = this.context;
    log(`restarting for ${candidate.label} when it is this instance's turn`);
    const turn = await turns.take(candidate.id, signal, keeper.retain(), isLate());
    if (turn !== undefined) {
      await keeper.begin(turn);
      return true;
    }
    const { interrupted } = this;
    if (interrupted !== undefined && interrupted === installation.current) {
      installation.resume((ended) => awaitUp(interrupted, AbortSignal.any([ended, signal])));
      if ((await installation.failure) !== undefined) return false;
      this.interrupted = undefined;
    }
    this.endTurnIfRunning();
    signal.throwIfAborted();
    await once(signal, 'abort');
    return false;
  }

  /** Restarts the command, and tells the center and the other instances the result. */
  private async restart(candidate: Rendering, step: 'start' | 'restart' | 'resume'): Promise<Verdict> {
    const { installation, turns, awaitUp, onRestart, log } = this.context;
    const { signal: replaced } = (this.replaced = new AbortController());
    const decided = new AbortController();
    const onLate = (): void => {
      log(
        `the command is still starting with ${candidate.label}; if it hangs, roll back or release corrected values`,
      );
      turns.holdBack(candidate.id, decided.signal);
    };
    let state: 'failed' | undefined;
    onRestart('in-progress');
    try {
      const isUp: AwaitUp = (ended) => awaitUp(candidate, AbortSignal.any([ended, replaced]), onLate);
      if (step === 'resume') installation.resume(isUp);
      else await installation.install(candidate, step, isUp);
      const verdict = await this.verdictOn(candidate);
      const isInterrupted = verdict !== 'pending' && verdict.length > 0 && replaced.aborted;
      this.interrupted = isInterrupted ? installation.current : undefined;
      if (verdict === 'pending' || isInterrupted) return verdict;
      if (verdict.length === 0) this.restarted = candidate;
      else [state, this.failedRestart] = ['failed', { candidate, violations: verdict }];
      void turns.report(candidate.id, state ?? 'confirmed');
      return verdict;
    } finally {
      decided.abort();
      onRestart(state);
    }
  }

  /** After a failure the turn continues, so that no other instance stops before this one has recovered. */
  private endTurnIfRunning(awaitUp?: AwaitUp): void {
    const { child } = this.context.installation;
    if (child?.isRunning === true) this.context.keeper.end(child.exited, awaitUp);
  }

  private async verdictOn(candidate: Rendering): Promise<Verdict> {
    const { installation, plan } = this.context;
    const failure = await installation.failure;
    if (installation.stopping.aborted || !isSame(candidate, installation.current)) return 'pending';
    if (failure === undefined) return [];
    // A job has its own reasons to fail, and nothing else could be started in its place.
    return plan.isService || this.accepted !== undefined ? [failure] : 'pending';
  }

  /** True after an exit that no other configuration may follow. Waits for the last change to settle. */
  private async isOver(): Promise<boolean> {
    const { installation, plan } = this.context;
    const failure = await installation.failure;
    if (this.isFinished || installation.stopping.aborted) return true;
    if (installation.child === undefined || installation.isRunning) return false;
    return failure === undefined || !plan.isService;
  }

  private async reconcile(): Promise<void> {
    const { installation, turns } = this.context;
    if (await this.isOver()) return installation.isRunning ? undefined : this.end();
    const { accepted } = this;
    if (this.candidates > 0 || accepted === undefined) return;
    turns.reset();
    const isUnchecked = installation.child === undefined && accepted !== 'none';
    if (accepted === 'none' || isSame(accepted, isUnchecked ? this.failedCheck : installation.current))
      return installation.isRunning ? this.endTurnIfRunning() : this.end();
    const step = installation.stepTo(accepted);
    if (step === 'unavailable') return;
    this.context.log(`returning to the last good configuration: ${accepted.label}`);
    await installation.install(accepted, step);
    await installation.failure;
    this.endTurnIfRunning((signal) => this.context.awaitUp(accepted, signal));
  }

  private end(): void {
    if (this.isFinished) return;
    this.isFinished = true;
    const { accepted } = this;
    const { installation } = this.context;
    if (typeof accepted === 'object' && installation.current && !isSame(accepted, installation.current))
      installation.writeFiles(accepted);
    this.finish();
  }

  /** A running command has a configuration that is not accepted, so the return is retried. */
  private onError(error: unknown, failures: number): void {
    const { installation, log, wait } = this.context;
    if (!installation.isRunning) return this.fail(error);
    const waitMs = retryMsAfter(failures);
    const { message } = error as Error;
    log(`cannot return to the last good configuration: ${message}; retrying in ${waitMs / 1_000} s`);
    this.failedReturn = { failures, retry: new AbortController() };
    wait(waitMs, this.failedReturn.retry.signal).then(
      () => this.reconcileSoon(),
      () => undefined,
    );
  }
}
