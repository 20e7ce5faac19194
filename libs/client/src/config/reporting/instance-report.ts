import {
  checkNotesCapability,
  type AppliedRelease,
  type Coordination,
  encodeInstance,
  type InstanceHealth,
  instanceKey,
  type InstanceRow,
  loadingCapability,
  preflightCapability,
  preloadCapability,
  probeCapability,
  requestsCapability,
  shardsCapability,
  restartCapability,
  rolloutRulePrefix,
} from '@conclave/config-model';
import { type Backoff } from '../../base/backoff.js';
import { pause, settledWithin } from '../../base/cancellation.js';
import { asConclaveError } from '../../base/error-mapping.js';
import { type LastReport, type ProcessEnd } from '../../base/exit/last-report.js';
import { type Host } from '../../base/host.js';
import { heldUntil, type Holder } from '../../base/process-hold.js';
import { type Timer } from '../../base/runtime.js';
import { type Lease } from '../../lease/lease.js';
import { type ClientLeases } from '../../lease/client-leases.js';
import { capabilities } from './capabilities.js';
import { combinedRow, linkedPlacement, sharedRow } from './combined-report.js';
import { DeclarationReport } from './declaration-report.js';
import { type Declarations } from '../serving/declarations.js';
import { type Predecessor } from '../model/preloaded.js';
import { type Placement, type PlacementDependencies, RowPlacement } from './row-placement.js';
import { sdkVersion } from '../../base/sdk-version.js';
import { Stop } from '../../base/stop.js';
import { type ApplicationPhase } from '../../base/application-phase.js';
import { ReportGroup, type ReportPeer } from './report-group.js';

export interface ReportDependencies extends PlacementDependencies {
  readonly phase: ApplicationPhase;
  readonly end: ProcessEnd;
  readonly random: () => number;
  readonly leases: ClientLeases;
  readonly newBackoff: () => Backoff;
  /** Returns the scope, lock leases and declared names, if the instance has any. */
  readonly coordination: () => Coordination | undefined;
  /** Undefined without the permission to watch checks, so that the center does not wait for this instance. */
  readonly responder: () => ReportPeer['respond'];
  readonly countsRequests: () => boolean;
  readonly finishedWork: () => InstanceRow['finishedWork'];
  readonly jobs: () => InstanceRow['jobs'];
  readonly build: () => string;
  readonly declarations: Declarations;
  /** Returns the releases that are applied now, keyed by `app/namespace`. */
  readonly collect: () => ReadonlyMap<string, AppliedRelease>;
  /** How long a report waits, so that the instances of a fleet do not all write at once. */
  readonly delayMs: () => number;
  readonly health: () => InstanceHealth | undefined;
  readonly restart: () => InstanceRow['restart'];
  readonly holder: Holder;
  readonly onIdle?: Host['onIdle'];
  readonly script?: Host['script'];
}

type ReportedState = Pick<
  InstanceRow,
  'namespaces' | 'health' | 'coordination' | 'capabilities' | 'startedAt'
>;

/** Changes within this time are reported in one write. */
const gatherMs = 50;
/** A rollout's driver notices an outage of this length, and then excuses a stop that was not reported. */
const lastReportMs = 3_000;
/** How long an unreachable store can delay the exit of a process that never closes its client. */
const idleReportMs = 1_000;
/** A process that still runs this long after it was idle has found new work. */
const resumedMs = 5_000;
/** A process that still runs this long after a stop signal has ignored it. */
const ignoredSignalMs = 120_000;

/**
 * Reports to the store which releases this instance runs, in a key that is bound to a lease. Reading
 * configuration never waits for it.
 *
 * Invariant: at most one write is under way. Changes during a write are reported by another one after it.
 */
export class InstanceReport implements ReportPeer {
  readonly group: ReportGroup;
  row: InstanceRow | undefined;
  announcement: Promise<void> | undefined;
  private readonly placement: Placement;
  private readonly declared: DeclarationReport;
  private readonly stopping = new Stop();
  private lease: Lease | undefined;
  /** The last row written under `lease`. */
  private told: string | undefined;
  /** The last row sent under `lease`. A pause can abort its write after the store has applied it. */
  private sent: string | undefined;
  private sentAt: number | undefined;
  /** The last row before a stop, whose outcomes show what the process was doing. */
  private activeRow: string | undefined;
  private hasSentRelease = false;
  private hasReportedCrash = false;
  private isDue = false;
  private isRunning = false;
  private hasWarned = false;
  private isStopAnnounced = false;
  /** True after an attempt to write the stop, so that an unreachable store delays an exit only once. */
  private hasReportedStop = false;
  /** Set while the process is expected to exit, for lack of work or after a signal. */
  private idle: Timer | undefined;
  private readonly removeIdleListener: (() => void) | undefined;
  private writing: Promise<void> = Promise.resolve();
  /** Identifies this process among those that have had the instance's name. */
  startedAt: number;
  private predecessor: Predecessor | undefined;
  private readonly quietUntil: number;

  constructor(private readonly context: ReportDependencies) {
    this.startedAt = Math.round(context.clock.wall());
    this.group = new ReportGroup(context.settings, this);
    this.startedAt = this.group.all[0]!.startedAt;
    this.declared = new DeclarationReport(context);
    const { wiring, traits } = context.settings;
    this.placement =
      wiring.link === undefined
        ? new RowPlacement(context, () => this.due())
        : linkedPlacement(wiring.link, traits.instanceId);
    this.quietUntil = context.clock.monotonic() + (wiring.quietMs ?? 0);
    wiring.members?.onChange(() => this.due());
    this.removeIdleListener = context.onIdle?.(() => this.onIdle());
    // `conclave run` reports the end of its command.
    if (wiring.link !== undefined) return;
    context.end.open({
      app: JSON.stringify([wiring.connection, context.settings.env, context.settings.app]),
      isCanary: () => this.isCanary,
      lastReport: () => this.lastReport(),
      onSignal: () => this.onSignal(),
    });
  }

  /** The name in the key of the report. */
  get instance(): string {
    return this.group.otherWriter?.instance ?? this.placement.name;
  }

  get traits(): ReportPeer['traits'] {
    return this.context.settings.traits;
  }

  get respond(): ReportPeer['respond'] {
    return this.context.responder();
  }

  stop(): void {
    this.context.phase.stop();
  }

  /** Continues the report of another client of this process. Its row stays until this one has replaced it. */
  succeed(predecessor: Predecessor): void {
    this.predecessor = predecessor;
    this.startedAt = predecessor.startedAt;
  }

  /** Ends the reports, but keeps the row. */
  pause(): void {
    this.noteStart();
    this.group.leave()?.due();
    this.stopping.abort();
    this.placement.close();
    this.removeIdleListener?.();
    this.idle?.cancel();
  }

  /** Schedules a report, because something may have changed. */
  due(): void {
    this.isDue = true;
    if (this.isRunning || this.stopping.aborted) return;
    this.isRunning = true;
    // `run` retries until the report is closed, so this rejection means nothing else.
    this.run()
      .catch(() => undefined)
      .finally(() => {
        this.isRunning = false;
        if (this.isDue) this.due();
      });
  }

  /** Writes without the usual delay, because the process may exit before it closes its client. */
  announceStop(): void {
    if (this.isStopAnnounced || this.stopping.aborted) return;
    this.isStopAnnounced = true;
    this.announcement = this.reportStop(lastReportMs);
  }

  /** Deletes the key. Never rejects. */
  async close(isClean: boolean): Promise<void> {
    this.isStopAnnounced ||= isClean;
    const { hasOtherRows } = this.group;
    this.noteStart();
    if (hasOtherRows) await settledWithin(this.context.clock, lastReportMs, this.handOver());
    if (isClean) await this.reportStop(lastReportMs);
    else await settledWithin(this.context.clock, lastReportMs, this.reportCrash());
    this.pause();
    this.closePredecessor();
    // A client that closes normally before its first report, as in a command-line tool, was never an instance.
    const wasInstance = this.sentAt !== undefined || !isClean;
    const last = wasInstance && !hasOtherRows ? this.lastReport() : undefined;
    this.context.end.close(last && { ...last, openRow: undefined });
    await this.lease?.revoke();
  }

  private get isCanary(): boolean {
    return [...(this.row?.namespaces.values() ?? [])]
      .flatMap((applied) => [applied, ...(applied.extends?.values() ?? [])])
      .some(({ gray }) => gray?.startsWith(rolloutRulePrefix));
  }

  private get isStopping(): boolean {
    return this.isStopAnnounced || this.idle !== undefined || this.context.phase.current === 'stopping';
  }

  private lastReport(): LastReport | undefined {
    this.noteStart();
    const row = this.activeRow ?? this.sent;
    if (row === undefined || this.group.otherWriter !== undefined) return undefined;
    const { settings, random } = this.context;
    return {
      key: instanceKey({ env: settings.env, app: settings.app, instance: this.instance }),
      lease: this.lease?.id ?? BigInt(Math.floor(random() * Number.MAX_SAFE_INTEGER)) + 1n,
      openRow: this.hasReportedStop ? undefined : this.sent,
      activeRow: this.hasReportedCrash ? undefined : row,
      sentAt: this.sentAt,
    };
  }

  /** A start can fail before any row has named its releases, and the report of that death needs them. */
  private noteStart(): void {
    const { clock, phase } = this.context;
    if (this.stopping.aborted || this.isStopping || clock.monotonic() < this.quietUntil) return;
    if (this.hasSentRelease && phase.current !== 'starting') return;
    const row = this.ownRow(this.state(), this.context.build());
    if (hasRelease(row)) this.activeRow = this.encoded(row);
  }

  /** The remaining clients replace the row before its lease ends, so the center sees no stop. */
  private async handOver(): Promise<void> {
    const writer = this.group.leave();
    this.pause();
    writer?.due();
    await this.writing;
    await writer?.write();
  }

  /** The client stays open, because another `beforeExit` listener may still use it. The row expires with its lease. */
  private onIdle(): void {
    if (this.idle !== undefined) return;
    this.expectExit(resumedMs);
    this.closePredecessor();
    void heldUntil(this.context.holder, () => this.reportStop(idleReportMs));
  }

  /** The phase stays, because the application decides what the signal means. */
  private onSignal(): void {
    if (this.isStopping || this.stopping.aborted) return;
    this.expectExit(ignoredSignalMs);
    void this.reportStop(lastReportMs);
  }

  private expectExit(withinMs: number): void {
    this.idle = this.context.clock.setTimer(withinMs, () => {
      this.idle = undefined;
      this.hasReportedStop = false;
      this.due();
    });
  }

  /** Never rejects. A paused report is marked even without a live lease, which a blocked start may have lost only here. */
  private async reportStop(limitMs: number): Promise<void> {
    const { lease, sent, placement } = this;
    if (lease === undefined || !(lease.isAlive() || this.stopping.aborted)) return;
    const attempt = async (): Promise<void> => {
      if (!this.stopping.aborted) await this.write();
      else if (sent !== undefined) await placement.markIfOwn(sent, lease.id, 'stopping');
    };
    // A change of leader can leave the first outcome unknown.
    await settledWithin(this.context.clock, limitMs, attempt().catch(attempt));
    this.hasReportedStop = true;
  }

  /** Marks the last row, because a new one could report a release as applied that the application has not survived. */
  private async reportCrash(): Promise<void> {
    await this.writing;
    this.pause();
    const { lease, told } = this;
    if (lease?.isAlive() !== true || told === undefined) return;
    await this.placement.markIfOwn(this.activeRow ?? told, lease.id, 'crashed');
    this.hasReportedCrash = true;
  }

  private closePredecessor(): void {
    this.predecessor?.close();
    this.predecessor = undefined;
  }

  private async run(): Promise<void> {
    const { clock, delayMs } = this.context;
    const { stopping } = this;
    const backoff = this.context.newBackoff();
    while (this.isDue) {
      await pause(clock, gatherMs, stopping);
      // The delay is read after the first pause, because only then the release that determines it has arrived.
      const delay = Math.max(delayMs(), this.quietUntil - clock.monotonic());
      if (delay > 0) await pause(clock, delay, stopping);
      this.isDue = false;
      try {
        await this.write();
        backoff.reset();
      } catch (error) {
        if (stopping.aborted) throw error;
        const known = asConclaveError(error);
        this.isDue = true;
        this.declared.retryWithNextReport();
        if (!known.retryable && !['maybe-applied', 'lease-not-found', 'closed'].includes(known.code))
          this.warn(known.message);
        await pause(clock, 1_000 + backoff.next(), stopping);
      }
    }
  }

  write(): Promise<void> {
    const written = this.writing.then(() => this.tell());
    this.writing = written.catch(() => undefined);
    return written;
  }

  private async tell(): Promise<void> {
    const { settings } = this.context;
    const state = this.state();
    const { namespaces, coordination } = state;
    const isEmpty = namespaces.size === 0 && coordination === undefined && this.row === undefined;
    // The instance is pending until each member has sent a row.
    if (isEmpty && settings.wiring.link === undefined) return;
    const lease = await this.leaseToUse();
    const build = this.context.build();
    // First, so that the center finds the keys of every build that it sees running.
    await this.declared.write(build, lease.id, this.stopping.signal);
    this.row = this.ownRow(state, build);
    if (this.isCanary) this.context.end.watchSignals();
    await (this.group.otherWriter?.write() ?? this.store(this.row, lease));
    this.closePredecessor();
  }

  private state(): ReportedState {
    return {
      namespaces: this.context.collect(),
      health: this.context.health(),
      coordination: this.context.coordination(),
      capabilities: this.capabilities(),
      startedAt: this.startedAt,
    };
  }

  private ownRow(state: ReportedState, build: string): InstanceRow {
    const { settings, end } = this.context;
    const { instanceId, alias, labels, address } = settings.traits;
    const shared = alias === undefined ? {} : { sharedId: { instanceId, alias } };
    const stopping = this.isStopping;
    const finished = stopping && !end.isSignalled;
    return {
      ...state,
      sdk: sdkVersion,
      labels,
      address,
      script: settings.wiring.script ?? this.context.script,
      restart: this.context.restart(),
      jobs: this.context.jobs(),
      starting:
        (!stopping && this.context.phase.current === 'starting' && !this.context.phase.isUninitialized) ||
        undefined,
      stopping: stopping || undefined,
      finished: finished || undefined,
      finishedWork: finished ? this.context.finishedWork() : undefined,
      keyIds: settings.secretKeys.ids,
      build,
      ...shared,
    };
  }

  /** The row of the whole instance. */
  private encoded(own: InstanceRow): string {
    const others = this.group.all.filter((peer) => peer !== this);
    // A gray rule for the alias must select all clients of the instance.
    for (const { traits } of others) traits.alias ??= this.traits.alias;
    const shared = sharedRow(
      own,
      others.flatMap((peer) => peer.row ?? []),
    );
    return encodeInstance(combinedRow(shared, this.context.settings.wiring.members?.all ?? []));
  }

  private async store(own: InstanceRow, lease: Lease): Promise<void> {
    const row = this.encoded(own);
    // After a write with an unknown outcome, the store can have either row.
    if (row === this.told && row === this.sent && this.placement.isSettled) return;
    const { signal } = this.stopping;
    this.sent = row;
    this.sentAt = this.context.clock.monotonic();
    this.hasSentRelease = hasRelease(own);
    if (own.stopping !== true) this.activeRow = row;
    await this.placement.write(row, lease.id, signal);
    this.told = row;
  }

  private capabilities(): readonly string[] {
    const { settings } = this.context;
    return [
      ...capabilities,
      // Checks and shards need the same permission.
      ...(this.respond ? [preflightCapability, probeCapability, shardsCapability, checkNotesCapability] : []),
      ...(this.respond && this.context.countsRequests() ? [requestsCapability] : []),
      ...(settings.restartsApplication ? [restartCapability] : []),
      ...(settings.wiring.isPreload ? [preloadCapability] : []),
      ...(settings.preloaded?.loading?.isActive === true ? [loadingCapability] : []),
    ];
  }

  private async leaseToUse(): Promise<Lease> {
    if (this.lease?.isAlive() === true) return this.lease;
    const lease = await this.context.leases.grant({ ttl: '15s', signal: this.stopping.signal });
    lease.standby = this.context.settings.preloaded?.loading?.standbyFor(lease);
    this.lease = lease;
    this.told = this.sent = undefined;
    // When the key is lost with its lease, the report is written again under a new lease.
    lease.signal.addEventListener('abort', () => this.due(), { once: true });
    if (this.stopping.aborted) await lease.revoke();
    return lease;
  }

  private warn(message: string): void {
    if (this.hasWarned) return;
    this.hasWarned = true;
    this.context.settings.warn({
      code: 'report-failed',
      message: `this instance cannot report its releases to the store (${this.placement.key}): ${message}; check its credentials and permissions, or set config.report to false`,
    });
  }
}

function hasRelease({ namespaces }: InstanceRow): boolean {
  return [...namespaces.values()].some(({ release }) => release > 0n);
}
