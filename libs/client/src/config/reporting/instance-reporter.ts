import {
  type Coordination,
  type InstanceHealth,
  plainPath,
  requestLimits,
  type RouteCounts,
} from '@conclave/config-model';
import { filter, Subscription, take } from 'rxjs';
import { type OnConfigWarning } from '../../base/config-warning.js';
import { type ProcessEnd } from '../../base/exit/last-report.js';
import { type Host } from '../../base/host.js';
import { type ConfigValuesSource, type RequestSource, type WorkRecorder } from '../../base/request-source.js';
import { redactRoute } from '../model/redaction.js';
import { type Holder } from '../../base/process-hold.js';
import { type ClientLeases } from '../../lease/client-leases.js';
import { BuildId } from './build-id.js';
import { type ClassRefs } from '../serving/class-refs.js';
import { type ConfigSettings } from '../model/config-options.js';
import { type ConfigReader, type ReaderDependencies } from '../admitting/config-reader.js';
import { rejectedVariables } from '../admitting/rejected-variables.js';
import { identityOf } from '../admitting/wrapper-check.js';
import { type Declarations } from '../serving/declarations.js';
import { type DocumentView } from '../model/document-view.js';
import { type FreezeWatch } from '../admitting/freeze-watch.js';
import { HealthChecks, type RolloutPresence } from './health-checks.js';
import { InstanceReport } from './instance-report.js';
import { type KnownSecrets } from '../model/known-secrets.js';
import { PreflightResponder } from './preflight-responder.js';
import { type Loading, type Preloaded, type Reporter } from '../model/preloaded.js';
import { type Resources } from '../resources/resources.js';
import { type Rotations } from '../resources/rotations.js';
import { type JobOutcomes } from '../serving/job-outcomes.js';
import { type Outcomes, presumedStartMs, type ValueChange } from '../serving/outcomes.js';
import { changedPaths } from '../serving/view-changes.js';
import { redactedSample } from './redacted-sample.js';
import { rolloutPresence } from './rollout-presence.js';
import { RunningReleases } from './running-releases.js';
import { type SourceReport, sourceReport } from './source-report.js';
import { type StartupValues } from '../serving/startup-values.js';
import { type Validators } from '../admitting/validators.js';
import { type ViewDelivery } from '../serving/view-delivery.js';
import { ReportPacing } from './report-pacing.js';
import { type ApplicationPhase } from '../../base/application-phase.js';

export interface ReportingContext extends ReaderDependencies {
  readonly phase: ApplicationPhase;
  readonly end: ProcessEnd;
  readonly leases: ClientLeases;
  readonly random: () => number;
  readonly warn: OnConfigWarning;
  /** Keeps the process running while a caller waits. Reading in the background does not. */
  readonly holder: Holder;
  readonly onIdle?: ((listener: () => void) => () => void) | undefined;
  readonly countRequests?: Host['countRequests'];
  readonly script?: Host['script'];
  /** The part of the instance report about locks, elections and schedules. */
  readonly coordination: () => Coordination | undefined;
}

/** The parts of the client whose state is reported. */
export interface ReportedParts {
  readonly validators: Validators;
  readonly secrets: KnownSecrets;
  readonly declarations: Declarations;
  readonly startup: StartupValues;
  readonly outcomes: Outcomes;
  readonly jobs: JobOutcomes;
  readonly resources: Resources;
  readonly rotations: Rotations;
  readonly values: ConfigValuesSource;
  /** Functions, because these two count their consumers here and are created later. */
  readonly classes: () => ClassRefs;
  readonly delivery: () => ViewDelivery;
}

/** Assembles everything that the config center learns about this instance: releases, health and preflight results. */
export class InstanceReporter {
  readonly running: RunningReleases;
  readonly healthChecks: HealthChecks;
  /** Does nothing while this client reports no counts. A shutdown can fail work whatever the values are. */
  readonly work: WorkRecorder = {
    record: (kind, name, result, errorCode) => {
      if (this.context.phase.current === 'stopping') return;
      if (result === 'rejected') this.requests?.recordRejection(kind, name);
      else this.requests?.record(kind, name, result === 'failed', errorCode);
    },
    noteRebuild: (pool) => this.requests?.noteRebuild(pool),
  };
  private reader: ConfigReader | undefined;
  private report: InstanceReport | undefined;
  private responder: PreflightResponder | undefined;
  private requests: RequestSource | undefined;
  private readonly subscriptions = new Subscription();

  constructor(
    private readonly context: ReportingContext,
    private readonly parts: ReportedParts,
  ) {
    this.running = new RunningReleases({
      reader: () => this.reader,
      variablePaths: (name, view) => parts.delivery().variablePaths(name, view),
      withheld: (name, view) => parts.delivery().withheld(name, view),
      startupReads: (name, view) => parts.startup.reads(name, view),
      sources: (name, view, reader) => this.sources(name, view, reader),
      outcomes: parts.outcomes,
      rotations: parts.rotations,
      hasValidators: () => parts.validators.count > 0,
      changed: () => this.due(),
    });
    this.healthChecks = new HealthChecks({
      clock: context.clock,
      isStarting: () => context.phase.current === 'starting',
      rollouts: () => this.rollouts(),
      secrets: parts.secrets,
      outcomes: parts.outcomes,
      changed: () => this.due(),
      warn: context.warn,
    });
    context.phase.on('up', () => this.healthChecks.begin());
    context.phase.on('stopping', () => this.announceStop());
  }

  /** Call it once, before the reader gets its first request. */
  start(reader: ConfigReader, freezes: FreezeWatch): void {
    this.reader = reader;
    const { settings } = reader;
    const { outcomes, delivery } = this.parts;
    this.subscriptions.add(delivery().changes$.subscribe(() => this.healthChecks.valuesChanged()));
    this.subscriptions.add(outcomes.changes$.subscribe(() => this.onOutcome(reader)));
    if (!settings.report) return;
    if (settings.countRequests)
      this.startCounting(settings.wiring.requests ?? this.context.countRequests?.());
    const report = this.startReporting(reader, settings);
    if (settings.preloaded) this.followPreload(reader, freezes, report, settings.preloaded);
    const { link } = settings.wiring;
    if (link !== undefined)
      this.followRejections(reader, link.namespaces, (rejected) => {
        const identities = [...rejected.values()].flatMap((view) => (view ? identityOf(view) : []));
        if (identities.length > 0 || rejected.size === link.namespaces.length) link.reject(identities);
      });
    if (settings.preloaded?.loading) this.followLoading(reader, settings.preloaded.loading);
  }

  get isCounting(): boolean {
    return this.requests !== undefined;
  }

  noteChange({ paths }: ValueChange): void {
    if (paths.length > 0) this.requests?.noteChange();
  }

  rollouts(): RolloutPresence {
    const watches = this.reader?.asked.map(({ watch }) => watch) ?? [];
    return rolloutPresence(watches, (name) => this.reader?.find(name));
  }

  due(): void {
    this.report?.due();
  }

  /** Ends the health checks, and reports a clean shutdown. */
  private announceStop(): void {
    this.healthChecks.stop();
    this.report?.announceStop();
  }

  async close(isClean: boolean): Promise<void> {
    this.healthChecks.stop();
    this.subscriptions.unsubscribe();
    this.responder?.close();
    await this.report?.close(isClean);
  }

  private startCounting(requests: RequestSource | undefined): void {
    if (requests === undefined) return;
    this.requests = requests;
    this.subscriptions.add(requests.nameCallsBy(this.parts.values));
    this.subscriptions.add(requests.close);
    this.context.phase.on('stopping', () => this.subscriptions.add(requests.pauseProbes()));
  }

  /** A part of the names would be a wrong past for the others. */
  private finishedWork(): readonly RouteCounts[] | undefined {
    if (this.requests === undefined) return undefined;
    const redact = (name: string): string => redactRoute(name, this.parts.secrets.all);
    const { work = [] } = redactedSample(this.requests.sample('totals'), redact);
    return work.length === 0 || work.length > requestLimits.finishedNames ? undefined : work;
  }

  private onOutcome(reader: ConfigReader): void {
    if (this.parts.outcomes.awaitsHealth) this.healthChecks.valuesChanged();
    reader.lastRun?.update();
    if (!this.parts.outcomes.isStopping)
      reader.failedStart?.setFailing(this.parts.outcomes.failure() !== undefined);
    this.due();
  }

  /** The failure of a handler, resource or job shows here too, because the center lists unhealthy instances by this field. */
  private health(): InstanceHealth | undefined {
    const reason = this.parts.outcomes.failure();
    if (reason === undefined) return this.healthChecks.health;
    const job = this.parts.outcomes.jobWith(reason);
    return { state: 'unhealthy', reason, ...(job !== undefined && { job }) };
  }

  private sources(name: string, view: DocumentView, { settings, asked }: ConfigReader): SourceReport {
    if (!settings.report) return {};
    const { startup, classes, declarations, secrets } = this.parts;
    return sourceReport(view, {
      name,
      settings,
      startup,
      classes: classes().of(name),
      declared: declarations.namespaces.get(name)?.keys ?? [],
      secrets: secrets.all,
      namespaces: asked.length,
    });
  }

  /** Reports and validates the preloaded namespaces as this client's own. Unlike a subscription, it lets the process exit. */
  private followPreload(
    reader: ConfigReader,
    freezes: FreezeWatch,
    report: InstanceReport,
    preloaded: Preloaded,
  ): void {
    const presumedStart = this.context.clock.setTimer(presumedStartMs, () => {
      if (this.context.phase.isObserved) return;
      this.parts.outcomes.started();
      reader.endFallback();
    });
    this.subscriptions.add(() => presumedStart.cancel());
    const reporter: Reporter = {
      startedAt: report.startedAt,
      saveCache: () => reader.saveCache(),
      finish: () => reader.finish(),
      pause: () => {
        presumedStart.cancel();
        report.pause();
        this.responder?.close();
        freezes.close();
        // It would cache releases that the successor's classes reject.
        void reader.close();
      },
    };
    const predecessor = preloaded.attach(reporter);
    this.subscriptions.add(() => preloaded.detach(reporter));
    if (predecessor !== undefined) report.succeed(predecessor);
    if (predecessor !== undefined)
      this.followRejections(reader, preloaded.namespaces, (rejected) => {
        for (const [name, view] of rejected) preloaded.noteRejection(name, view);
      });
    this.parts.validators.add(preloaded.validate, { countsAsCheck: preloaded.hasSchema });
    for (const name of preloaded.namespaces) {
      this.parts.declarations.addOpaque(reader.ask(name), preloaded.permitted);
      this.running.open(name);
    }
  }

  /** A starting application may not have loaded the class that rejects a release, so it withdraws no rejection. */
  private followRejections(
    reader: ConfigReader,
    names: readonly string[],
    note: (rejected: ReturnType<typeof rejectedVariables>) => void,
  ): void {
    const { phase } = this.context;
    const update = (): void => {
      const all = rejectedVariables(reader, names, this.parts.classes().isServing);
      const known = new Map(all.entries().filter(([, view]) => view !== undefined || phase.current === 'up'));
      if (known.size > 0) note(known);
    };
    this.subscriptions.add(reader.news$.subscribe(update));
    phase.on('up', update);
  }

  private followLoading(reader: ConfigReader, loading: Loading): void {
    this.subscriptions.add(loading.onEnd(() => this.due()));
    if (reader.settings.wiring.isPreload) return;
    this.context.phase.on('up', () => loading.end());
    // A release can freeze the application that receives it, and the renewals would hide that from a rollout.
    this.subscriptions.add(reader.releaseChanges$.subscribe(() => loading.end()));
  }

  private startReporting(reader: ConfigReader, settings: ConfigSettings): InstanceReport {
    const { context } = this;
    const { declarations, outcomes } = this.parts;
    const pacing = new ReportPacing(context.clock, () => reader.all.map(({ live }) => live?.release));
    this.subscriptions.add(
      reader.releaseChanges$.subscribe(({ before, after }) => pacing.changed(before, after)),
    );
    const { link } = settings.wiring;
    const setup = settings.preloaded?.signature ?? link?.build;
    const build = new BuildId(settings, () =>
      setup === undefined ? declarations.signature : [declarations.signature, setup],
    );
    // The command reads them too, although no config class declares its keys.
    for (const name of link?.namespaces ?? []) declarations.addOpaque(name, link?.variables);
    const report = new InstanceReport({
      ...context,
      settings,
      declarations,
      build: () => build.current(),
      responder: () => (this.responder?.isWatching === true ? this.responder.respondAsMember : undefined),
      countsRequests: () => this.requests !== undefined || settings.wiring.members?.hasCounters === true,
      finishedWork: () => this.finishedWork(),
      collect: () => this.running.collect(),
      delayMs: () => pacing.delayMs(context.random),
      jobs: () => this.parts.jobs.onCanary(),
      health: () => this.health(),
      restart: () => outcomes.restart,
    });
    this.report = report;
    this.subscriptions.add(reader.releaseChanges$.subscribe(() => context.end.watchSignals()));
    this.subscriptions.add(reader.news$.subscribe(() => this.healthChecks.refresh()));
    this.subscriptions.add(reader.news$.subscribe(() => report.due()));
    void link?.started.then(() => {
      this.startResponding(reader, report);
      report.due();
    });
    // A client that reads no configuration needs no watch for checks.
    const firstRequest$ = reader.news$.pipe(
      filter(() => reader.asked.length > 0 && link === undefined),
      take(1),
    );
    this.subscriptions.add(firstRequest$.subscribe(() => this.startResponding(reader, report)));
    return report;
  }

  private startResponding(reader: ConfigReader, report: InstanceReport): void {
    const { validators, delivery, declarations, resources } = this.parts;
    this.responder = new PreflightResponder({
      ...this.context,
      settings: reader.settings,
      reader,
      validators,
      undeclaredPaths: (name, before, view) => {
        const isValidated = declarations.validationOf(name);
        return changedPaths(before, view).flatMap((path) => (isValidated(path) ? [] : plainPath(path)));
      },
      restartPaths: (name, before, view) => delivery().restartPaths(name, before, view),
      startupPaths: (name, before, view) => delivery().startupPaths(name, before, view),
      resources: (name, view) => resources.candidates(name, view),
      report,
      passesHealthCheck: () => this.healthChecks.passesNow(),
      requestSamples: (period) => (this.requests === undefined ? [] : [this.requests.sample(period)]),
      redactRoute: (route) => redactRoute(route, this.parts.secrets.all),
      watchingChanged: () => report.due(),
    });
  }
}
