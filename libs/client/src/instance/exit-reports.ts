import { withoutContext } from '../base/async-context.js';
import { type ExitBatch, type ExitCall, type ExitRoute, sendFromThread } from '../base/exit/exit-thread.js';
import { endingOf, exitCalls, type LastReport, markingCalls } from '../base/exit/last-report.js';
import { reportAtExit } from '../base/exit/process-exit.js';
import { nodeRuntime, type Timer } from '../base/runtime.js';
import {
  catchUnhandledSignals,
  hasHiddenListener,
  observeStopSignals,
  stopSignals,
  stopState,
} from '../process/stop-signals.js';

export interface ExitReporter {
  /** Identifies its store, environment and app. */
  readonly app: string;
  readonly isCanary: () => boolean;
  readonly route: () => ExitRoute;
  readonly lastReport: () => LastReport | undefined;
  readonly onSignal: () => void;
}

interface RoutedReport {
  readonly app: string;
  readonly last: LastReport;
  readonly route: ExitRoute;
}

/** How long a silent store can delay an exit. */
const reportMs = 1_000;
/** A process that outlives its clients by this time no longer counts as an instance. */
const afterCloseMs = 60_000;
const closedAppsMax = 16;
/** Covers the verdict of a release. */
const watchMs = 5 * 60_000;

/**
 * Reports how the process ends, for its open instances and for those that have just closed.
 *
 * Invariant: the process has this object's listeners only while there is such an instance.
 */
class ExitReports {
  private readonly open = new Set<ExitReporter>();
  /** The report that each app has sent last. */
  private readonly closed = new Map<string, RoutedReport>();
  private removals: readonly (() => void)[] = [];
  private expiry: Timer | undefined;
  private watch: Timer | undefined;

  add(reporter: ExitReporter): void {
    this.open.add(reporter);
    if (this.removals.length === 0) this.listen();
  }

  close(reporter: ExitReporter): void {
    this.open.delete(reporter);
    for (const report of routed(reporter)) this.remember(report);
    this.removeUnusedListeners();
  }

  /**
   * Also reports a signal that ends the process at once, which would count as a death. That takes a listener, and a
   * process with one ignores the signal while its event loop is blocked. So it lasts only while a change is tested.
   */
  watchSignals(): void {
    if (stopState.isSignalled || stopState.remainingMs !== undefined) return;
    this.watch?.cancel();
    this.watch = backgroundTimer(watchMs, () => {
      if ([...this.open].some(({ isCanary }) => isCanary())) this.watchSignals();
      else this.endWatch();
    });
    catchUnhandledSignals(() => {
      this.sendNow((last) => exitCalls(last, 'stopping'));
      this.endWatch();
      // The first process of a container survives the signal.
      this.onSignal();
    });
  }

  private listen(): void {
    this.removals = [
      reportAtExit((code) => this.batches((last) => exitCalls(last, endingOf(code, stopState.isSignalled)))),
      observeStopSignals(() => this.onSignal()),
    ];
  }

  private remember(report: RoutedReport): void {
    const { closed } = this;
    const known = closed.get(report.app);
    if (known === undefined || byRecency(report, known) <= 0) closed.set(report.app, report);
    if (closed.size > closedAppsMax) closed.delete(closed.keys().next().value!);
    this.expiry?.cancel();
    this.expiry = backgroundTimer(afterCloseMs, () => {
      closed.clear();
      this.removeUnusedListeners();
    });
  }

  private removeUnusedListeners(): void {
    if (this.open.size > 0) return;
    this.endWatch();
    if (this.closed.size > 0) return;
    for (const remove of this.removals) remove();
    this.removals = [];
  }

  private endWatch(): void {
    this.watch?.cancel();
    this.watch = undefined;
    catchUnhandledSignals(undefined);
  }

  private onSignal(): void {
    stopState.isSignalled = true;
    // The application's listener can kill the process synchronously, as that of `signal-exit` does.
    if (this.watch !== undefined) this.sendNow((last) => markingCalls(last, 'stopping'));
    this.endWatch();
    for (const { onSignal } of this.open) onSignal();
  }

  private sendNow(callsOf: (last: LastReport) => readonly ExitCall[]): void {
    if (stopSignals.some(hasHiddenListener)) return;
    try {
      sendFromThread(this.batches(callsOf));
    } catch {
      // Node's permission model can forbid threads. The signal must still take effect.
    }
  }

  private batches(callsOf: (last: LastReport) => readonly ExitCall[]): readonly ExitBatch[] {
    const limitMs = (stopState.isSignalled ? stopState.remainingMs?.() : undefined) ?? reportMs;
    return this.reports()
      .map(({ last, route }) => ({ ...route, sequences: [callsOf(last)], limitMs }))
      .filter(({ sequences }) => limitMs > 0 && sequences.flat().length > 0);
  }

  /** Every row in the store, and one report for each app without a row, so that a process dies only once. */
  private reports(): readonly RoutedReport[] {
    const open = [...this.open].flatMap(routed);
    const chosen = open.filter(({ last }) => last.sentAt !== undefined);
    for (const report of [...open, ...this.closed.values()].sort(byRecency))
      if (!chosen.some(({ app }) => app === report.app)) chosen.push(report);
    return chosen;
  }
}

function routed({ app, lastReport, route }: ExitReporter): readonly RoutedReport[] {
  const last = lastReport();
  return last === undefined ? [] : [{ app, last, route: route() }];
}

function byRecency(a: RoutedReport, b: RoutedReport): number {
  return (b.last.sentAt ?? 0) - (a.last.sentAt ?? 0);
}

function backgroundTimer(delayMs: number, callback: () => void): Timer {
  return withoutContext(() => nodeRuntime.clock.setTimer(delayMs, callback));
}

export const exitReports = new ExitReports();
