import { encodeInstance, type InstanceRow, rolloutRulePrefix } from '@conclave/config-model';
import { isMainThread } from 'node:worker_threads';
import { settledWithin } from '../base/cancellation.js';
import { type Ending, type LastReport } from '../base/exit/last-report.js';
import { Stop } from '../base/stop.js';
import { type ClientReport } from '../config/reporting/client-report.js';
import { type Lease } from '../lease/lease.js';
import { combinedRow } from './combined-report.js';
import { type ExitReporter, exitReports } from './exit-reports.js';
import { type Instance } from './instance.js';
import { RowPlacement } from './row-placement.js';
import { type WrapperLink } from './wrapper-link.js';

/** A rollout's driver notices an outage of this length, and then excuses a stop that was not reported. */
export const lastReportMs = 3_000;

/** Writes an instance's row under a lease, through the connection of one of its parts. */
export class RowWriter {
  /** True after an attempt to write the stop, so that an unreachable store delays an exit only once. */
  hasReportedStop = false;
  readonly placement: RowPlacement;
  readonly paused = new Stop();
  private readonly removeIdleListener: (() => void) | undefined;
  /** Absent in a simulation, in a thread, and under `conclave run`. */
  private readonly exitReporter: ExitReporter | undefined;
  private lease: Lease | undefined;
  /** The last row written under `lease`. */
  private written: string | undefined;
  /** The last row sent under `lease`. A pause can abort its write after the store has applied it. */
  private sent: string | undefined;
  private sentAt: number | undefined;
  /** The last row before a stop, whose outcomes show what the process was doing. */
  private activeRow: string | undefined;
  private hasSentRelease = false;
  private isCanary = false;
  private hasReportedCrash = false;

  /** @param link gets the rows instead of the store. `conclave run` then also reports the end of the process. */
  constructor(
    readonly part: ClientReport,
    private readonly instance: Instance,
    private readonly link: WrapperLink | undefined,
  ) {
    const { context, settings } = part;
    this.placement = new RowPlacement({ ...context, settings }, () => instance.due());
    this.removeIdleListener = context.onIdle?.(() => instance.onIdle());
    if (link !== undefined || context.exitRoute === undefined || !isMainThread) return;
    this.exitReporter = {
      app: JSON.stringify([settings.wiring.connection, settings.env, settings.app]),
      route: context.exitRoute,
      isCanary: () => this.isCanary,
      lastReport: () => this.lastReport(),
      onSignal: () => instance.onSignal(),
    };
    exitReports.add(this.exitReporter);
  }

  get hasLostLease(): boolean {
    return this.lease?.isAlive() === false;
  }

  /** Gets a lease, and stores the declared keys, so that the center finds those of every build that it sees running. */
  async prepare(): Promise<void> {
    const { id } = this.lease?.isAlive() === true ? this.lease : await this.grant();
    for (const { declared, build } of this.instance.parts)
      await declared.write(build.current(), id, this.paused.signal);
  }

  /** Call it after {@link prepare}. */
  async write(): Promise<void> {
    const rows = this.rows();
    const { context, settings } = this.part;
    // A gray rule for the alias must select all clients of the instance.
    for (const other of this.instance.parts) other.settings.traits.alias ??= settings.traits.alias;
    this.isCanary = rows.some(isCanary);
    if (this.isCanary) this.watchSignals();
    const row = this.encoded(rows);
    if (this.link !== undefined) return this.link.sendRow(row);
    // After a write with an unknown outcome, the store can have either row.
    if (row === this.written && row === this.sent && this.placement.isSettled) return;
    this.sent = row;
    this.sentAt = context.clock.monotonic();
    this.hasSentRelease = rows.some(hasRelease);
    if (rows.some(({ stopping }) => !stopping)) [this.activeRow, this.hasReportedStop] = [row, false];
    await this.placement.write(row, this.lease!.id, this.paused.signal);
    this.written = row;
  }

  /** A start can fail before any row has named its releases, and the report of that death needs them. */
  noteStart(): void {
    const { parts, isEnding, quietMs } = this.instance;
    if (this.paused.aborted || isEnding || quietMs > 0) return;
    if (this.hasSentRelease && !parts.some(({ context }) => context.phase.current === 'starting')) return;
    const rows = this.rows();
    if (rows.some(hasRelease)) this.activeRow = this.encoded(rows);
  }

  watchSignals(): void {
    if (this.exitReporter !== undefined) exitReports.watchSignals();
  }

  /** Ends the writes, but keeps the row. */
  pause(): void {
    this.paused.abort();
    this.placement.close();
    this.removeIdleListener?.();
  }

  /**
   * Deletes the row, unless another writer has replaced it. Call it after {@link pause}. Never rejects.
   *
   * @param ending undefined if the row already shows how it ends.
   */
  async close(ending: Ending | undefined): Promise<void> {
    if (ending !== undefined) await settledWithin(this.part.context.clock, lastReportMs, this.mark(ending));
    this.hasReportedStop = true;
    // A client that closes normally before its first report, as in a command-line tool, was never an instance.
    const wasInstance = this.sentAt !== undefined || ending === 'crashed';
    if (!wasInstance || this.instance.hasOwnSignal) this.activeRow = this.sent = undefined;
    if (this.exitReporter !== undefined) exitReports.close(this.exitReporter);
    await this.lease?.revoke();
  }

  /** A crash marks the last row, because a new one could report a release as applied that the application has not survived. */
  private async mark(ending: Ending): Promise<void> {
    const { lease, sent } = this;
    if (lease === undefined || sent === undefined || (ending === 'crashed' && this.hasLostLease)) return;
    const row = ending === 'crashed' ? (this.activeRow ?? sent) : sent;
    const attempt = (): Promise<void> => this.placement.markIfOwn(row, lease.id, ending);
    await attempt().catch(attempt);
    this.hasReportedCrash = ending === 'crashed';
  }

  lastReport(): LastReport | undefined {
    this.noteStart();
    const row = this.activeRow ?? this.sent;
    if (row === undefined) return undefined;
    return {
      key: this.placement.keyOf(this.placement.name),
      lease: this.lease?.id ?? BigInt(Math.floor(this.part.context.random() * Number.MAX_SAFE_INTEGER)) + 1n,
      openRow: this.hasReportedStop ? undefined : this.sent,
      activeRow: this.hasReportedCrash ? undefined : row,
      sentAt: this.sentAt,
    };
  }

  private rows(): readonly InstanceRow[] {
    return this.instance.parts.flatMap((part) => part.row() ?? []);
  }

  private encoded(rows: readonly InstanceRow[]): string {
    return encodeInstance(combinedRow(rows, this.part.settings.wiring.command?.members?.all ?? []));
  }

  private async grant(): Promise<Lease> {
    const { context, settings } = this.part;
    const lease = await context.leases.grant({ ttl: '15s', signal: this.paused.signal });
    lease.standby = settings.preloaded?.loading?.standbyFor(lease);
    this.lease = lease;
    this.written = this.sent = undefined;
    // When the key is lost with its lease, the row is written again under a new lease.
    lease.signal.addEventListener('abort', () => this.paused.aborted || this.instance.due(), { once: true });
    if (this.paused.aborted) await lease.revoke();
    return lease;
  }
}

function hasRelease({ namespaces }: InstanceRow): boolean {
  return [...namespaces.values()].some(({ release }) => release > 0n);
}

function isCanary({ namespaces }: InstanceRow): boolean {
  return [...namespaces.values()]
    .flatMap((applied) => [applied, ...(applied.extends?.values() ?? [])])
    .some(({ gray }) => gray?.startsWith(rolloutRulePrefix));
}
