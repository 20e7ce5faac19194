import { type StateMachine } from '../apply/state-machine.js';
import { type BackendReader } from '../backend/backend.js';
import { type Clock, type Timer } from '../platform/clock.js';
import { type Findings } from './findings.js';
import { RowScan } from './row-scan.js';

/** The fraction of the main thread's time that a scan takes. */
const duty = 0.04;
/** An urgent scan does this much work at a duty of one half, which completes a small store. */
const headStartMs = 100;
/** A step during which the process was paused must not postpone the next one for minutes. */
const pauseMaxMs = 2_000;

export interface ScanDependencies {
  readonly backend: BackendReader;
  readonly machine: StateMachine;
  readonly clock: Clock;
}

/** Runs one scan of the live store at a time, with pauses between its steps. */
export class PacedScan {
  private scan: RowScan | undefined;
  private timer: Timer | undefined;
  private creditMs = 0;

  /** @param stepped Called after each step, with everything that this scan has found so far. */
  constructor(
    private readonly parts: ScanDependencies,
    private readonly stepped: (findings: Findings, isComplete: boolean) => void,
  ) {}

  /** Replaces the running or scheduled scan. Without a delay, it is urgent. */
  schedule(delayMs = 0): void {
    this.stop();
    this.creditMs = delayMs === 0 ? headStartMs : 0;
    this.timer = this.parts.clock.after(delayMs, () => this.step());
  }

  stop(): void {
    this.timer?.cancel();
    this.timer = undefined;
    this.scan = undefined;
  }

  private step(): void {
    const { backend, machine, clock } = this.parts;
    if (machine.haltedBy !== undefined) return;
    const scan = (this.scan ??= new RowScan(backend));
    const began = clock.now();
    const isComplete = !machine.isRunning && scan.step();
    const tookMs = clock.now() - began;
    this.creditMs -= tookMs;
    const pauseMs = this.creditMs > 0 ? tookMs : tookMs / duty - tookMs;
    if (isComplete) this.stop();
    else this.timer = clock.after(Math.min(Math.max(1, pauseMs), pauseMaxMs), () => this.step());
    this.stepped(scan.findings, isComplete);
  }
}
