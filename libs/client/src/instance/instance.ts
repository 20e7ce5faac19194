import { pause, settledWithin } from '../base/cancellation.js';
import { asConclaveError } from '../base/error-mapping.js';
import { heldUntil } from '../base/process-hold.js';
import { type Clock, type Timer } from '../base/runtime.js';
import { Stop } from '../base/stop.js';
import { type ClientReport, type ReportedInstance } from '../config/reporting/client-report.js';
import { stopState } from '../process/stop-signals.js';
import { CheckWatch } from './check-watch.js';
import { lastReportMs, RowWriter } from './row-writer.js';
import { WrapperLink } from './wrapper-link.js';

/** The README shows the transitions. */
type InstanceState = 'unreported' | 'running' | 'exiting' | 'stopping' | 'closed';

/** Changes within this time are reported in one write. */
const gatherMs = 50;
/** How long an unreachable store can delay the exit of a process that never closes its client. */
const idleReportMs = 1_000;
/** A process that still runs this long after it was idle has found new work. */
const resumedMs = 5_000;
/** A process that still runs this long after a stop signal has ignored it. */
const ignoredSignalMs = 120_000;

/**
 * The clients of a process that the config center sees as one instance. Each contributes a part of the row. Reading
 * configuration never waits for it.
 *
 * Invariants: at most one write is under way, and changes during a write are reported by another one after it. While a
 * remaining part has something to report, the row's lease is revoked only after a write under the next lease.
 */
export class Instance implements ReportedInstance {
  readonly startedAt: number;
  /** Oldest first. */
  parts: readonly ClientReport[];
  /** Uses the connection of the oldest part. */
  writer: RowWriter;
  /** Resolves when the last attempt to report the stop of a part has ended. */
  announcement: Promise<void> | undefined;
  /** True after a stop signal that the SDK cannot see: that of a wrapper's command, or a simulated one. */
  hasOwnSignal = false;
  private readonly clock: Clock;
  /** Set while the rows go to `conclave run`, and not to the store. */
  private link: WrapperLink | undefined;
  private checks: CheckWatch | undefined;
  /** Keeps the preload's row until the application's client has replaced it. */
  private preloadWriter: RowWriter | undefined;
  private isReported = false;
  /** Set while the process is expected to exit, for lack of work or after a signal. */
  private exit: Timer | undefined;
  private isDue = false;
  /** Set while a report is scheduled or under way. */
  private reporting: Stop | undefined;
  private writing: Promise<void> = Promise.resolve();
  private hasWarned = false;

  constructor(
    first: ClientReport,
    private readonly onClosed: (instance: Instance) => void,
  ) {
    this.clock = first.context.clock;
    this.startedAt = Math.round(this.clock.wall());
    this.parts = [first];
    this.link = this.linkOf(first);
    this.writer = new RowWriter(first, this, this.link);
    first.settings.wiring.command?.members?.onChange(() => this.due());
  }

  get state(): InstanceState {
    if (this.parts.length === 0) return 'closed';
    if (this.parts.every(({ context }) => context.phase.current === 'stopping')) return 'stopping';
    if (this.exit !== undefined) return 'exiting';
    return this.isReported ? 'running' : 'unreported';
  }

  get isEnding(): boolean {
    return this.state !== 'unreported' && this.state !== 'running';
  }

  get isSignalled(): boolean {
    return this.hasOwnSignal || (this.writer.part.context.exitRoute !== undefined && stopState.isSignalled);
  }

  get mayRespond(): boolean {
    // `conclave run` takes a process that responds for one that is up.
    return this.link ? this.parts.every(({ responder }) => responder) : this.checks?.isDenied !== true;
  }

  add(part: ClientReport): void {
    this.parts = [...this.parts, part];
    if (this.link === undefined) part.settings.wrapper?.decisions$.complete();
    // The new part may end the wait for the first report.
    this.reportAgain();
  }

  /** The preload has no classes, so its part is dropped. A rollout must not see a restart, so the start time stays. */
  replacePreload(part: ClientReport): void {
    const preload = this.writer;
    preload.noteStart();
    this.parts = [part];
    this.isReported = false;
    this.preloadWriter = preload;
    this.link = this.linkOf(part);
    this.changeWriter();
    preload.part.stopReading();
  }

  due(): void {
    this.isDue = true;
    if (this.state === 'closed') return;
    this.link?.update();
    if (this.link === undefined && this.parts.some(({ responder }) => responder))
      this.checks ??= new CheckWatch(this);
    if (this.reporting !== undefined) return;
    const reporting = (this.reporting = new Stop());
    // It retries until it is aborted, so a rejection means nothing else.
    this.reportUntilCurrent(reporting).catch(() => undefined);
  }

  watchSignals(): void {
    this.writer.watchSignals();
  }

  /** Writes without the usual delay, because the process may exit before it closes its clients. */
  announceStop(): void {
    this.announcement = this.reportStop(lastReportMs);
  }

  /** Never rejects. */
  async leave(part: ClientReport, isClean: boolean): Promise<void> {
    const { preloadWriter } = this;
    if (part !== preloadWriter?.part) return this.remove([part], isClean);
    this.preloadWriter = undefined;
    await preloadWriter.close('stopping');
  }

  /** Deletes the row, although the clients stay open. Never rejects. */
  close(): Promise<void> {
    return this.remove(this.parts, true);
  }

  /** The clients stay open, because another `beforeExit` listener may still use them. The row expires with its lease. */
  onIdle(): void {
    if (this.exit !== undefined) return;
    this.expectExit(resumedMs);
    this.closePreload();
    void heldUntil(this.writer.part.context.holder, () => this.reportStop(idleReportMs));
  }

  /** The phases stay, because the application decides what the signal means. */
  onSignal(isOwn = false): void {
    this.hasOwnSignal ||= isOwn;
    if (this.isEnding) return;
    this.expectExit(ignoredSignalMs);
    void this.reportStop(lastReportMs);
  }

  /** How much longer the first report waits. */
  get quietMs(): number {
    return Math.min(...this.parts.map(({ quietUntil }) => quietUntil)) - this.clock.monotonic();
  }

  private async remove(leaving: readonly ClientReport[], isClean: boolean): Promise<void> {
    const isLeaving = (part: ClientReport): boolean => leaving.includes(part);
    const remaining = (): readonly ClientReport[] => this.parts.filter((part) => !isLeaving(part));
    const continues = (): boolean => remaining().some((part) => part.row());
    if (!this.parts.some(isLeaving)) return;
    if (!isClean) this.writer.noteStart();
    if (!continues())
      await (isClean ? this.reportStop(lastReportMs) : settledWithin(this.clock, lastReportMs, this.writing));
    // The same parts can have left meanwhile.
    if (!this.parts.some(isLeaving)) return;
    const { writer } = this;
    const isHandOver = continues();
    const keepsWriter = isHandOver && !isLeaving(writer.part);
    this.parts = remaining();
    this.isReported &&= isHandOver;
    if (!keepsWriter) this.changeWriter();
    if (!isHandOver) this.closePreload();
    // The remaining parts replace the row before its lease ends, so the center sees no stop.
    if (this.isReported) await this.writeWithin(lastReportMs);
    if (keepsWriter) this.due();
    else await writer.close(!isClean ? 'crashed' : isHandOver ? 'stopping' : undefined);
  }

  /** Continues with the connection of the oldest part. The caller closes the previous writer, whose row stays until then. */
  private changeWriter(): void {
    const [oldest] = this.parts;
    this.writer.pause();
    this.checks?.close();
    this.checks = undefined;
    if (oldest !== undefined) this.writer = new RowWriter(oldest, this, this.link);
    this.reportAgain();
    if (oldest !== undefined) return;
    this.exit?.cancel();
    this.link?.leave();
    this.onClosed(this);
  }

  private linkOf({ settings: { wrapper } }: ClientReport): WrapperLink | undefined {
    return wrapper && new WrapperLink(wrapper, this, () => this.reportToStore());
  }

  private reportToStore(): void {
    const { writer } = this;
    this.link = undefined;
    for (const { settings } of this.parts) settings.wrapper?.decisions$.complete();
    this.changeWriter();
    void writer.close(undefined);
  }

  private closePreload(): void {
    this.preloadWriter?.part.settings.preloaded?.closeClient();
  }

  private expectExit(withinMs: number): void {
    this.exit = this.clock.setTimer(withinMs, () => {
      this.exit = undefined;
      this.due();
    });
  }

  /** Never rejects. */
  private async reportStop(limitMs: number): Promise<void> {
    const { writer } = this;
    if (!this.isReported || writer.hasLostLease) return;
    await this.writeWithin(limitMs);
    writer.hasReportedStop = this.isEnding;
  }

  private writeWithin(limitMs: number): Promise<void> {
    // A change of leader can leave the first outcome unknown.
    const written = this.write().catch(() => this.write());
    return settledWithin(this.clock, limitMs, written);
  }

  /** Replaces the scheduled report, whose delay may no longer apply. */
  private reportAgain(): void {
    this.reporting?.abort();
    this.reporting = undefined;
    this.due();
  }

  private async reportUntilCurrent(reporting: Stop): Promise<void> {
    const { clock } = this;
    const backoff = this.writer.part.context.newBackoff();
    while (this.isDue) {
      await pause(clock, gatherMs, reporting);
      // The delay is read after the first pause, because only then the release that determines it has arrived.
      const delayMs = Math.max(
        ...this.parts.map(({ pacing, context }) => pacing.delayMs(context.random)),
        this.quietMs,
      );
      if (delayMs > 0) await pause(clock, delayMs, reporting);
      this.isDue = false;
      try {
        await this.write();
        backoff.reset();
      } catch (error) {
        if (reporting.aborted) throw error;
        this.isDue = true;
        this.onFailure(error);
        await pause(clock, 1_000 + backoff.next(), reporting);
      }
    }
    if (!reporting.aborted) this.reporting = undefined;
  }

  private write(): Promise<void> {
    const written = this.writing.then(() => this.writeNow());
    this.writing = written.catch(() => undefined);
    return written;
  }

  private async writeNow(): Promise<void> {
    const { writer } = this;
    if (!this.parts.some((part) => part.row())) return;
    try {
      await writer.prepare();
      writer.paused.signal.throwIfAborted();
      this.isReported = true;
      await writer.write();
    } catch (error) {
      if (writer === this.writer) throw error;
      return this.writeNow();
    }
    if (writer === this.writer) this.closePreload();
  }

  private onFailure(error: unknown): void {
    const { retryable, code, message } = asConclaveError(error);
    for (const { declared } of this.parts) declared.retryWithNextReport();
    if (this.hasWarned || retryable || ['maybe-applied', 'lease-not-found', 'closed'].includes(code)) return;
    this.hasWarned = true;
    this.writer.part.settings.warn({
      code: 'report-failed',
      message: `this instance cannot report its releases to the store (${this.writer.placement.key}): ${message}; check its credentials and permissions, or set config.report to false`,
    });
  }
}
