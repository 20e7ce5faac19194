import {
  checkNotesCapability,
  type Coordination,
  type InstanceHealth,
  type InstanceRow,
  isFailing,
  loadingCapability,
  plainPath,
  preflightCapability,
  preloadCapability,
  probeCapability,
  requestLimits,
  requestsCapability,
  restartCapability,
  type RouteCounts,
  shardsCapability,
} from '@conclave/config-model';
import { filter, Subscription, take } from 'rxjs';
import { type ApplicationPhase } from '../../base/application-phase.js';
import { type OnConfigWarning } from '../../base/config-warning.js';
import { type ExitRoute } from '../../base/exit/exit-thread.js';
import { type Host } from '../../base/host.js';
import { type Holder } from '../../base/process-hold.js';
import { type RequestSource } from '../../base/request-source.js';
import { sdkVersion } from '../../base/sdk-version.js';
import { type JoinedWrapper } from '../../base/shared-report.js';
import { type ClientLeases } from '../../lease/client-leases.js';
import { type ConfigReader, type ReaderDependencies } from '../admitting/config-reader.js';
import { type FreezeWatch } from '../admitting/freeze-watch.js';
import { rejectedVariables } from '../admitting/rejected-variables.js';
import { identityOf } from '../admitting/wrapper-check.js';
import { type ConfigSettings } from '../model/config-options.js';
import { type Loading, type Preloaded } from '../model/preloaded.js';
import { redactRoute } from '../model/redaction.js';
import { presumedStartMs } from '../serving/outcomes.js';
import { changedPaths } from '../serving/view-changes.js';
import { BuildId } from './build-id.js';
import { capabilities } from './capabilities.js';
import { type ClientReporter, type ReportedParts } from './client-reporter.js';
import { DeclarationReport } from './declaration-report.js';
import { PreflightResponder } from './preflight-responder.js';
import { redactedSample } from './redacted-sample.js';
import { ReportPacing } from './report-pacing.js';

export interface ReportingContext
  extends ReaderDependencies, Pick<Host, 'onIdle' | 'countRequests' | 'script'> {
  readonly phase: ApplicationPhase;
  /** Absent when only a simulation can end the process. */
  readonly exitRoute: (() => ExitRoute) | undefined;
  readonly leases: ClientLeases;
  readonly random: () => number;
  readonly warn: OnConfigWarning;
  /** Keeps the process running while a caller waits. Reading in the background does not. */
  readonly holder: Holder;
  /** Returns the scope, lock leases and declared names, if the client has any. */
  readonly coordination: () => Coordination | undefined;
  readonly joinInstance: (part: ClientReport) => ReportedInstance;
}

/** The instance, as one of its clients sees it. */
export interface ReportedInstance {
  readonly startedAt: number;
  /** True after the end of the process has been announced. */
  readonly isEnding: boolean;
  readonly isSignalled: boolean;
  /** False if no check would reach its clients. */
  readonly mayRespond: boolean;
  /** Schedules a report, because something may have changed. */
  due(): void;
  /** Call it when a verdict or rollout may begin to observe this process. */
  watchSignals(): void;
  announceStop(): void;
  leave(part: ClientReport, isClean: boolean): Promise<void>;
}

interface ReportSources extends ReportedParts, Pick<ClientReporter, 'running' | 'healthChecks'> {
  readonly freezes: FreezeWatch;
  readonly requests: RequestSource | undefined;
}

/** A client that is closed sooner, as in a script that the command starts, does not join `conclave run`. */
const joinDelayMs = 3_000;

/** One client's part of its instance. */
export class ClientReport {
  readonly settings: ConfigSettings;
  readonly instance: ReportedInstance;
  readonly declared: DeclarationReport;
  readonly build: BuildId;
  readonly pacing: ReportPacing;
  /** The monotonic time before which this client needs no report. */
  readonly quietUntil: number;
  /** Set once the client responds to checks. */
  responder: PreflightResponder | undefined;
  /** The releases that `conclave run` must not turn into variables again. Undefined while the client does not know. */
  rejected: readonly string[] | undefined;
  private hasContent: boolean;
  private readonly subscriptions = new Subscription();

  constructor(
    readonly context: ReportingContext,
    readonly reader: ConfigReader,
    private readonly parts: ReportSources,
  ) {
    const settings = (this.settings = reader.settings);
    const { preloaded, wrapper, wiring } = settings;
    const { declarations } = parts;
    const setup = preloaded?.signature ?? wrapper?.build;
    this.build = new BuildId(settings, () =>
      setup === undefined ? declarations.signature : [declarations.signature, setup],
    );
    this.declared = new DeclarationReport({ ...context, settings, declarations });
    this.pacing = new ReportPacing(context.clock, () => reader.all.map(({ live }) => live?.release));
    const joinMs = wrapper?.joinsAtOnce === false ? joinDelayMs : 0;
    this.quietUntil =
      context.clock.monotonic() + (wiring.role === 'preload' ? (preloaded?.quietMs ?? 0) : joinMs);
    // `conclave run` waits for the row of a client that has joined it, even if that reads nothing.
    this.hasContent = wrapper !== undefined;
    this.instance = context.joinInstance(this);
    this.followReleases();
    if (preloaded) this.followPreload(preloaded);
    if (preloaded?.loading) this.followLoading(preloaded.loading);
    if (wrapper) this.followWrapper(wrapper);
    this.instance.due();
  }

  /** What the client would report as an instance of its own. Undefined while it has nothing to report. */
  row(): InstanceRow | undefined {
    const { context, settings, parts, instance } = this;
    const { phase } = context;
    const [namespaces, coordination] = [parts.running.collect(), context.coordination()];
    this.hasContent ||= namespaces.size > 0 || coordination !== undefined;
    if (!this.hasContent) return undefined;
    const { instanceId, alias, labels, address } = settings.traits;
    const stopping = instance.isEnding || phase.current === 'stopping';
    const finished = stopping && !instance.isSignalled;
    return {
      namespaces,
      health: this.health(),
      coordination,
      capabilities: this.capabilities(),
      startedAt: instance.startedAt,
      sdk: sdkVersion,
      labels,
      address,
      script: settings.wiring.script ?? context.script,
      restart: parts.outcomes.restart,
      jobs: parts.jobs.onCanary(),
      starting: (!stopping && phase.current === 'starting' && !phase.isUninitialized) || undefined,
      stopping: stopping || undefined,
      finished: finished || undefined,
      finishedWork: finished ? this.finishedWork() : undefined,
      keyIds: settings.secretKeys.ids,
      build: this.build.current(),
      ...(alias !== undefined && { sharedId: { instanceId, alias } }),
    };
  }

  /** Ends the reading of the preload's client, which would cache releases that the application's classes reject. */
  stopReading(): void {
    this.stopFollowing();
    this.parts.freezes.close();
    void this.reader.close();
  }

  close(isClean: boolean): Promise<void> {
    this.stopFollowing();
    return this.instance.leave(this, isClean);
  }

  private stopFollowing(): void {
    this.subscriptions.unsubscribe();
    this.responder?.close();
  }

  private capabilities(): readonly string[] {
    const { settings } = this;
    const responds = this.responder !== undefined && this.instance.mayRespond;
    const counts =
      this.parts.requests !== undefined || settings.wiring.command?.members?.hasCounters === true;
    return [
      ...capabilities,
      // Checks and shards need the same permission.
      ...(responds ? [preflightCapability, probeCapability, shardsCapability, checkNotesCapability] : []),
      ...(responds && counts ? [requestsCapability] : []),
      ...(settings.restartsApplication ? [restartCapability] : []),
      ...(settings.wiring.role === 'preload' ? [preloadCapability] : []),
      ...(settings.preloaded?.loading?.isActive === true ? [loadingCapability] : []),
    ];
  }

  /** The failure of a handler, resource or job shows here too, because the center lists unhealthy instances by this field. */
  private health(): InstanceHealth | undefined {
    const reason = this.parts.outcomes.failure();
    if (reason === undefined)
      return withLateStart(this.parts.healthChecks.health, this.parts.outcomes.lateStart());
    const job = this.parts.outcomes.jobWith(reason);
    return { state: 'unhealthy', reason, ...(job !== undefined && { job }) };
  }

  /** A part of the names would be a wrong past for the others. */
  private finishedWork(): readonly RouteCounts[] | undefined {
    if (this.parts.requests === undefined) return undefined;
    const redact = (name: string): string => redactRoute(name, this.parts.secrets.all);
    const { work = [] } = redactedSample(this.parts.requests.sample('totals'), redact);
    return work.length === 0 || work.length > requestLimits.finishedNames ? undefined : work;
  }

  private followReleases(): void {
    const { reader, instance, subscriptions } = this;
    subscriptions.add(
      reader.releaseChanges$.subscribe(({ before, after }) => {
        this.pacing.changed(before, after);
        instance.watchSignals();
      }),
    );
    subscriptions.add(reader.news$.subscribe(() => this.parts.healthChecks.refresh()));
    subscriptions.add(reader.news$.subscribe(() => instance.due()));
    // A client that reads no configuration needs no watch for checks.
    const firstRequest$ = reader.news$.pipe(
      filter(() => reader.asked.length > 0 && this.settings.wrapper === undefined),
      take(1),
    );
    subscriptions.add(firstRequest$.subscribe(() => this.startResponding()));
  }

  /** Reports and validates the preloaded namespaces as this client's own. Unlike a subscription, it lets the process exit. */
  private followPreload(preloaded: Preloaded): void {
    const presumedStart = this.context.clock.setTimer(presumedStartMs, () => {
      if (this.context.phase.isObserved) return;
      this.parts.outcomes.started();
      this.reader.endFallback();
    });
    this.subscriptions.add(() => presumedStart.cancel());
    if (preloaded.reader === this.reader && this.settings.wiring.role !== 'preload' && !preloaded.isTool)
      this.followRejections(preloaded.namespaces, (rejected) => {
        for (const [name, view] of rejected) preloaded.noteRejection(name, view);
      });
    this.parts.validators.add(preloaded.validate, { countsAsCheck: preloaded.hasSchema });
    for (const name of preloaded.namespaces) {
      this.parts.declarations.addOpaque(this.reader.ask(name), preloaded.permitted);
      this.parts.running.open(name);
    }
  }

  private followWrapper(wrapper: JoinedWrapper): void {
    const { phase } = this.context;
    const { namespaces, variables } = wrapper;
    // The command reads them too, although no config class declares its keys.
    for (const name of namespaces) this.parts.declarations.addOpaque(name, variables);
    this.followRejections(namespaces, (rejected) => {
      const identities = [...rejected.values()].flatMap((view) => (view ? identityOf(view) : []));
      // A helper script that reads other namespaces must not withdraw the application's rejection.
      const mayWithdraw = phase.isObserved || namespaces.some((name) => this.reader.requested(name));
      if (identities.length === 0 && !(mayWithdraw && rejected.size === namespaces.length)) return;
      this.rejected = identities;
      this.instance.due();
    });
    // The wrapper takes a process that responds for one that is up.
    if (phase.current === 'up') this.startResponding();
    else phase.on('up', () => this.startResponding());
  }

  /** A starting application may not have loaded the class that rejects a release, so it withdraws no rejection. */
  private followRejections(
    names: readonly string[],
    note: (rejected: ReturnType<typeof rejectedVariables>) => void,
  ): void {
    const { phase } = this.context;
    const update = (): void => {
      const all = rejectedVariables(this.reader, names, this.parts.classes().isServing);
      const known = new Map(all.entries().filter(([, view]) => view !== undefined || phase.current === 'up'));
      if (known.size > 0) note(known);
    };
    this.subscriptions.add(this.reader.news$.subscribe(update));
    phase.on('up', update);
  }

  private followLoading(loading: Loading): void {
    this.subscriptions.add(loading.onEnd(() => this.instance.due()));
    if (this.settings.wiring.role === 'preload') return;
    this.context.phase.on('up', () => loading.end());
    // A release can freeze the application that receives it, and the renewals would hide that from a rollout.
    this.subscriptions.add(this.reader.releaseChanges$.subscribe(() => loading.end()));
  }

  private startResponding(): void {
    const { validators, delivery, declarations, resources } = this.parts;
    this.responder = new PreflightResponder({
      ...this.context,
      settings: this.settings,
      reader: this.reader,
      validators,
      undeclaredPaths: (name, before, view) => {
        const isValidated = declarations.validationOf(name);
        return changedPaths(before, view).flatMap((path) => (isValidated(path) ? [] : plainPath(path)));
      },
      restartPaths: (name, before, view) => delivery().restartPaths(name, before, view),
      startupPaths: (name, before, view) => delivery().startupPaths(name, before, view),
      resources: (name, view) => resources.candidates(name, view),
      passesHealthCheck: () => this.parts.healthChecks.passesNow(),
      requestSamples: (period) =>
        this.parts.requests === undefined ? [] : [this.parts.requests.sample(period)],
      redactRoute: (route) => redactRoute(route, this.parts.secrets.all),
    });
    this.instance.due();
  }
}

function withLateStart(
  health: InstanceHealth | undefined,
  reason: string | undefined,
): InstanceHealth | undefined {
  return reason === undefined || isFailing(health) ? health : { state: 'unknown', reason };
}
