import { type ConclaveClient, type DocumentView, isConclaveError } from '@conclave/client';
import {
  type ConfigInternals,
  identityOf,
  type InstanceChannel,
  internalsOf,
  startupDocuments,
  stepsOf,
  noResult,
} from '@conclave/client/internal';
import { formatRef, parseRef } from '@conclave/config-model';
import { basename } from 'node:path';
import { type Checks } from './checks.js';
import { type Child, hasSucceeded } from './child.js';
import { type ConfigFiles } from './config-files.js';
import { type Diagnostics } from './diagnostics.js';
import { Installation } from './installation.js';
import { ReleaseFollower } from './release-follower.js';
import { type RejectedReleases } from './rejected-releases.js';
import { isSame, render, type Rendering } from './rendering.js';
import { RestartGate } from './restart-gate.js';
import { RestartRecord } from './restart-record.js';
import { RestartTurns } from './restart-turns.js';
import { type RunHost } from './run-host.js';
import { type RunPlan } from './run-plan.js';
import { type ReportingProcesses, StartSigns } from './start-signs.js';
import { StartWatch } from './start-watch.js';
import { type CountingProcesses, Traffic } from './traffic.js';
import { TurnKeeper } from './turn-keeper.js';

type Documents = ReadonlyMap<string, DocumentView>;

export interface InstanceParts {
  readonly plan: RunPlan;
  readonly files: ConfigFiles;
  readonly checks: Pick<Checks, 'validate' | 'health'>;
  /** Receives the reports of SDKs in the command. */
  readonly channel:
    | (CountingProcesses & ReportingProcesses & Pick<InstanceChannel, 'announce' | 'liveVariables'>)
    | undefined;
  /** Undefined if no module can join the instance. */
  readonly rejections?: RejectedReleases | undefined;
  readonly diagnostics: Pick<Diagnostics, 'log' | 'remember'>;
  readonly host: RunHost;
}

/** The longest timer. Checks and restarts have their own limits, and a pending release has none. */
const validatorTimeoutMs = 2 ** 31 - 1;
const claimRetryMs = 1_000;

/** Makes a command the application of an SDK client: its validator, its health check and the source of its outcomes. */
export class CommandInstance {
  readonly installation: Installation;
  /** False until the first start is up or has finished, or the command has survived a later configuration. */
  hasRun = false;
  private readonly follower: ReleaseFollower;
  private readonly turns: RestartGate;
  private readonly record: RestartRecord;
  private readonly traffic: Traffic;
  private readonly signs: StartSigns;
  private readonly starts: StartWatch;
  private readonly internals: ConfigInternals;
  private first: Rendering | undefined;
  private accepted: Documents = new Map();
  /** True while the newest release is rejected only because the application has rejected it before. */
  private isAvoiding = false;

  constructor(
    private readonly client: ConclaveClient,
    private readonly parts: InstanceParts,
  ) {
    const { plan, files, checks, channel, diagnostics, host } = parts;
    const log = (message: string): void => diagnostics.log(message);
    const installation = new Installation(
      plan,
      files,
      host,
      () => this.follower.reconcileSoon(),
      (rendering) => this.onLaunch(rendering),
    );
    const lockName = `conclave-run/${basename(plan.command[0])}`;
    this.installation = installation;
    this.internals = internalsOf(client.config)!;
    this.traffic = new Traffic(plan.restarts ? channel : undefined, host.wait);
    this.signs = new StartSigns(channel, plan.healthChecks.length > 0);
    this.starts = new StartWatch({ ...host, signs: this.signs, presumedMs: plan.presumedUpMs });
    this.internals.outcomes.lateStart = () => this.starts.lateReason;
    this.record = new RestartRecord(client, plan, host.now, () => this.signs.expectation);
    this.turns = new RestartGate({
      record: this.record,
      turns: new RestartTurns({
        ...host,
        mutex: client.locks.mutex(lockName),
        trafficMutex: client.locks.mutex(`${lockName}/traffic`),
        staggerMs: plan.staggerMs,
        isLimitPausable: plan.awaitsConfirmation,
      }),
      ...{ awaitsConfirmation: plan.awaitsConfirmation, log, wait: host.wait },
    });
    this.follower = new ReleaseFollower({
      ...{ plan, installation, checks, log, turns: this.turns, wait: host.wait },
      keeper: new TurnKeeper({ traffic: this.traffic, wait: host.wait, log }),
      awaitUp: (rendering, signal, onLate) => this.awaitUp(rendering, signal, onLate),
      isLate: () => this.starts.isLate,
      onRestart: (state) => this.onRestart(state),
    });
  }

  /** Runs the command with each release. Resolves when it is not running, and will not be started again. */
  async follow(): Promise<void> {
    const { installation, follower } = this;
    const { config } = this.client;
    const { plan, checks, diagnostics } = this.parts;
    void this.confirmFirstStart();
    installation.stopping.addEventListener('abort', () => {
      const steps = stepsOf(this.client)!;
      steps.phase.stop();
      steps.signal();
      follower.reconcileSoon();
    });
    config.addValidator(
      async (documents, { purpose, signal }) =>
        purpose === 'preflight'
          ? checks.validate(this.render(documents), installation.current, signal)
          : diagnostics.remember(await this.propose(documents, signal)),
      { timeout: validatorTimeoutMs, countsAsCheck: plan.checks.length > 0 },
    );
    this.parts.rejections?.onWithdrawal(() => {
      if (this.isAvoiding) this.internals.retryRejected();
    });
    for (const namespace of plan.namespaces) config.document$(namespace).subscribe();
    let removeHealthCheck = this.addHealthCheck();
    config.snapshot$().subscribe((documents) => {
      // A new check has no result yet, so an applied release is not reported with the health of its predecessor.
      removeHealthCheck();
      removeHealthCheck = this.addHealthCheck();
      this.accept(documents);
    });
    await follower.finished;
    const outcome = await installation.child?.outcome;
    if (outcome !== undefined && hasSucceeded(outcome) && !installation.stopping.aborted) this.noteRun();
  }

  /** A module in the command waits for the result of the checks, which is known before any restart. */
  private async propose(documents: Documents, signal: AbortSignal): Promise<readonly string[]> {
    const views = [...documents.values()].map(identityOf);
    const { channel, checks, rejections } = this.parts;
    const checked = (hasPassed: boolean): void => {
      if (signal.aborted) return;
      channel?.announce(hasPassed ? { passed: views, rejected: [] } : { rejected: views });
      if (hasPassed && !this.isAvoiding) this.internals.cacheCandidate();
    };
    try {
      this.isAvoiding =
        rejections !== undefined && (await rejections.includesAny(views)) && this.hasOtherLastRun(documents);
      if (this.isAvoiding) {
        // The module still gets the release, because a corrected build withdraws the rejection.
        const violations = await checks.validate(this.render(documents), this.installation.current, signal);
        checked(violations.length === 0);
        return [...violations, 'the application rejected this release in an earlier run'];
      }
      return await this.follower.propose(this.render(documents), signal, checked);
    } catch (error) {
      checked(false);
      return [(error as Error).message];
    }
  }

  /** Without an earlier release that has run, a rejected one is the only chance to start. */
  private hasOtherLastRun(documents: Documents): boolean {
    const { plan } = this.parts;
    const ran = plan.namespaces.flatMap((name) => this.internals.lastRun(name) ?? []).map(identityOf);
    const differs = [...documents.values()].some((view) => !ran.includes(identityOf(view)));
    return plan.exportsVariables && ran.length === plan.namespaces.length && differs;
  }

  /** A module in the command takes its startup values from these releases, and uses them if the store is unreachable. */
  private onLaunch({ views = [] }: Rendering): void {
    const { plan, channel } = this.parts;
    this.traffic.reset();
    this.starts.reset();
    // A file follows later releases, so only variables belong to a launch.
    if (plan.variables === undefined || !plan.exportsVariables) return;
    const documents = plan.namespaces.map((name, at) => [name, startupDocuments(views[at])] as const);
    channel?.announce({ startup: Object.fromEntries(documents), canReturn: true });
  }

  /** A module that cannot read the releases of its launch must not take the failed release for its startup values. */
  private onRestart(state: 'in-progress' | 'failed' | undefined): void {
    const { plan, channel } = this.parts;
    this.internals.outcomes.restart = state;
    if (state === 'in-progress') {
      this.signs.remember();
      channel?.announce({ fallback: undefined });
    }
    if (state !== 'failed') return;
    const values = plan.namespaces.map(
      (name) => [name, [...(this.viewOf(this.accepted, name)?.values ?? [])]] as const,
    );
    channel?.announce({
      fallback: Object.fromEntries(values.filter(([name]) => this.viewOf(this.accepted, name))),
    });
  }

  /** The SDK omits the instance's own app from names. */
  private viewOf(documents: Documents, name: string): DocumentView | undefined {
    const ref = parseRef(name);
    return documents.get(ref.app === this.parts.plan.app ? ref.namespace : formatRef(ref));
  }

  private accept(documents: Documents): void {
    this.accepted = documents;
    this.parts.channel?.announce({ current: [...documents.values()].map(identityOf) });
    try {
      const rendering = this.render(documents);
      this.follower.accept(rendering);
      if (this.follower.takeRestart(rendering)) this.noteRestart();
      if (!isSame(rendering, (this.first ??= rendering))) this.noteRun();
    } catch {
      // The validator or the status has the reason.
      this.follower.accept('none');
    }
  }

  private noteRestart(): void {
    this.internals.rotations.clear();
    this.internals.outcomes.restarted();
  }

  private noteRun(): void {
    this.hasRun = true;
    this.internals.outcomes.changed();
  }

  private addHealthCheck(): () => void {
    if (this.parts.plan.healthChecks.length === 0) return () => undefined;
    return this.client.config.addHealthCheck(() => {
      const { current, isChanging } = this.installation;
      const isTestable = current !== undefined && !isChanging && this.follower.runsAccepted;
      return isTestable ? this.checkHealth(current) : noResult;
    });
  }

  private checkHealth(rendering: Rendering): ReturnType<Checks['health']> {
    return this.traffic.excluding(() => this.parts.checks.health(rendering));
  }

  private render(documents: Documents): Rendering {
    const { plan, channel } = this.parts;
    const views = plan.namespaces.map((name) => {
      const view = this.viewOf(documents, name);
      if (view === undefined) throw new Error(`the command also needs ${name}, which is unavailable`);
      return view;
    });
    return { ...render(plan, views), views, live: channel?.liveVariables ?? [] };
  }

  /** The instance's report shows a late start, so it is written again when that begins and ends. */
  private async awaitUp(
    rendering: Rendering,
    signal: AbortSignal,
    onLate?: () => void,
  ): Promise<string | undefined> {
    const health = this.parts.plan.healthChecks.length === 0 ? undefined : () => this.checkHealth(rendering);
    const { outcomes } = this.internals;
    const noteLate = (): void => {
      outcomes.changed();
      onLate?.();
    };
    const startedAt = this.installation.changedAt;
    const problem = await this.starts.untilUp({ startedAt, health, onLate: noteLate }, signal);
    outcomes.changed();
    return problem;
  }

  /** A first start is accepted after `--settle`, because it has nothing to return to. It counts once it is up. */
  private async confirmFirstStart(): Promise<void> {
    const { plan, channel, host } = this.parts;
    const { child, rendering, failure } = await this.installation.firstStart;
    const mayInherit = plan.restarts && channel !== undefined && plan.healthChecks.length === 0;
    const adopted = mayInherit ? this.adoptExpectation(child, rendering) : undefined;
    const isUp = async (): Promise<boolean> =>
      (await this.awaitUp(rendering, child.exited)) === undefined && child.isRunning;
    if ((await failure) !== undefined || !(await isUp())) return;
    // The command runs during an outage, but time alone cannot show that it is up until the claim is known.
    if (this.signs.progress !== 'up') await adopted;
    if (!child.isRunning || (this.signs.isStarting && !(await isUp()))) return;
    // The SDK processes the verdict first.
    await host.wait(0);
    this.noteRun();
    if (plan.isService) this.internals.outcomes.started();
    if (plan.restarts) await this.turns.report(rendering.id, 'started');
  }

  /** A probe can kill an instance whose restart hangs. Its replacement hangs too, and must not confirm the release. */
  private async adoptExpectation(child: Child, { id }: Rendering): Promise<void> {
    while (child.isRunning) {
      try {
        const expectation = await this.record.claimedExpectation(id);
        if (child.isRunning) this.signs.adopt(expectation);
        return;
      } catch (error) {
        // An instance that may not read claims cannot confirm a release for the others either.
        if (isConclaveError(error) && error.reason === 'PermissionDenied') return;
        await this.parts.host.wait(claimRetryMs, child.exited).catch(() => undefined);
      }
    }
  }
}
