import { Subscription } from 'rxjs';
import { type ConfigValuesSource, type RequestSource, type WorkRecorder } from '../../base/request-source.js';
import { type ConfigReader } from '../admitting/config-reader.js';
import { type FreezeWatch } from '../admitting/freeze-watch.js';
import { type Validators } from '../admitting/validators.js';
import { type DocumentView } from '../model/document-view.js';
import { type KnownSecrets } from '../model/known-secrets.js';
import { type Resources } from '../resources/resources.js';
import { type Rotations } from '../resources/rotations.js';
import { type ClassRefs } from '../serving/class-refs.js';
import { type Declarations } from '../serving/declarations.js';
import { type JobOutcomes } from '../serving/job-outcomes.js';
import { type Outcomes, type ValueChange } from '../serving/outcomes.js';
import { type StartupValues } from '../serving/startup-values.js';
import { type ViewDelivery } from '../serving/view-delivery.js';
import { ClientReport, type ReportingContext } from './client-report.js';
import { HealthChecks, type RolloutPresence } from './health-checks.js';
import { rolloutPresence } from './rollout-presence.js';
import { RunningReleases } from './running-releases.js';
import { type SourceReport, sourceReport } from './source-report.js';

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

/** Observes the releases, health and work of one client, and gives them to its report. */
export class ClientReporter {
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
  private report: ClientReport | undefined;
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
    const { running, healthChecks, requests } = this;
    this.report = new ClientReport(this.context, reader, {
      ...this.parts,
      running,
      healthChecks,
      requests,
      freezes,
    });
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
    this.report?.instance.due();
  }

  /** Ends the health checks, and reports a clean shutdown. */
  private announceStop(): void {
    this.healthChecks.stop();
    this.report?.instance.announceStop();
  }

  async close(isClean: boolean): Promise<void> {
    this.healthChecks.stop();
    this.subscriptions.unsubscribe();
    await this.report?.close(isClean);
  }

  private startCounting(requests: RequestSource | undefined): void {
    if (requests === undefined) return;
    this.requests = requests;
    this.subscriptions.add(requests.nameCallsBy(this.parts.values));
    this.subscriptions.add(requests.close);
    this.context.phase.on('stopping', () => this.subscriptions.add(requests.pauseProbes()));
  }

  private onOutcome(reader: ConfigReader): void {
    if (this.parts.outcomes.awaitsHealth) this.healthChecks.valuesChanged();
    reader.lastRun?.update();
    if (!this.parts.outcomes.isStopping)
      reader.failedStart?.setFailing(this.parts.outcomes.failure() !== undefined);
    this.due();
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
}
