import { isMainThread } from 'node:worker_threads';
import { type ExitCall, type ExitRoute } from '../base/exit/exit-thread.js';
import {
  endingOf,
  type EndingReporter,
  exitCalls,
  type LastReport,
  type ProcessEnd,
} from '../base/exit/last-report.js';
import { exitReports, type OpenClient } from './exit-reports.js';
import { stopState } from './stop-signals.js';

/** The end of the process, as one client sees it. Without a route, only a simulation can end it. */
export class ClientEnd implements ProcessEnd {
  private reporter: EndingReporter | undefined;
  private registered: OpenClient | undefined;
  private last: LastReport | undefined;
  private hasOwnSignal = false;

  constructor(private readonly route: (() => ExitRoute) | undefined) {}

  get isSignalled(): boolean {
    return this.hasOwnSignal || (this.route !== undefined && stopState.isSignalled);
  }

  open(reporter: EndingReporter): void {
    const { route } = this;
    this.reporter = reporter;
    if (route === undefined || !isMainThread) return;
    this.registered = { ...reporter, route };
    exitReports.add(this.registered);
  }

  watchSignals(): void {
    if (this.registered !== undefined) exitReports.watchSignals();
  }

  close(last: LastReport | undefined): void {
    if (this.reporter === undefined) return;
    // After its own signal, no exit of this client is a death.
    this.last = this.hasOwnSignal ? undefined : last;
    if (this.registered !== undefined) exitReports.close(this.registered, this.last);
    this.reporter = this.registered = undefined;
  }

  signal(): void {
    this.hasOwnSignal = true;
    this.reporter?.onSignal();
  }

  callsAtExit(code: number): readonly ExitCall[] {
    const last = this.reporter?.lastReport() ?? this.last;
    return last === undefined ? [] : exitCalls(last, endingOf(code, this.isSignalled));
  }
}
