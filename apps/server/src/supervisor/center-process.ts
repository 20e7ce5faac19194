import { type ChildProcess } from 'node:child_process';
import { type CenterSample } from '@conclave/center/member';
import { type JobStatus } from '@conclave/center-api';
import { type Clock } from '../engine/platform/clock.js';
import { CenterHeartbeat } from './center-heartbeat.js';
import { type CenterReport, pingMessage, resignMessage } from './running-center.js';

/** How long the center may take to exit. */
const stopGraceMs = 2_000;

export interface CenterEnd {
  readonly wasReady: boolean;
  /** True if it was killed because it hung. */
  readonly wasKilled: boolean;
  /** The cause, followed by the process's last output. */
  readonly error: string;
}

export interface CenterProcessListener {
  onReady(): void;
  onDefect(error: string): void;
  onResigned(leases: readonly bigint[]): void;
  /** Called exactly once. No other call follows it. */
  onEnd(end: CenterEnd): void;
}

/** One process of the config center, from its start until it exits or is killed for hanging. */
export class CenterProcess {
  /** From the last heartbeat. */
  jobs: readonly JobStatus[] | undefined;
  private lastSamples: readonly CenterSample[] | undefined;
  private state: 'starting' | 'ready' | 'ended' = 'starting';
  private stderr = '';
  private readonly heartbeat: CenterHeartbeat;

  constructor(
    private readonly child: ChildProcess,
    clock: Pick<Clock, 'after'>,
    private readonly listener: CenterProcessListener,
  ) {
    this.heartbeat = new CenterHeartbeat({
      clock,
      // A ping that cannot be sent counts as a missed beat.
      ping: () => child.connected && child.send(pingMessage, () => undefined),
      onUnresponsive: (reason) => this.kill(reason),
    });
    child.stderr?.on('data', (text: Buffer) => this.addOutput(text.toString()));
    child.on('message', (report: CenterReport) => this.receive(report));
    child.on('error', (error) => this.addOutput(error.message));
    // Unlike `exit`, this event follows the last output, and is also emitted if the process could not be created.
    child.once('close', (code, signal) => this.end(signal ?? `exit code ${code}`, false));
  }

  /** From the last heartbeat, unless that is too old. */
  get samples(): readonly CenterSample[] | undefined {
    return this.heartbeat.isResponsive ? this.lastSamples : undefined;
  }

  resign(): void {
    if (this.child.connected) this.child.send(resignMessage, () => undefined);
  }

  async stop(): Promise<void> {
    this.heartbeat.stop();
    const closed = new Promise((resolve) => this.child.once('close', resolve));
    this.child.kill('SIGTERM');
    const timer = setTimeout(() => this.child.kill('SIGKILL'), stopGraceMs);
    await closed;
    clearTimeout(timer);
  }

  private addOutput(text: string): void {
    this.stderr = (this.stderr + text).slice(-2_000);
  }

  private receive(report: CenterReport): void {
    if (this.state === 'ended') return;
    this.heartbeat.responded();
    switch (report.kind) {
      case 'ready':
        this.state = 'ready';
        this.heartbeat.becameReady();
        return this.listener.onReady();
      case 'heartbeat':
        this.jobs = report.jobs;
        this.lastSamples = report.samples;
        return;
      case 'resigned':
        return this.listener.onResigned(report.leases.map(BigInt));
      case 'defect':
        return this.listener.onDefect(report.error);
    }
  }

  /** Does not wait for the exit: a process that is stuck in the kernel can linger, but runs no more code. */
  private kill(reason: string): void {
    this.child.kill('SIGKILL');
    this.end(reason, true);
  }

  private end(cause: string, wasKilled: boolean): void {
    if (this.state === 'ended') return;
    const wasReady = this.state === 'ready';
    this.state = 'ended';
    this.heartbeat.stop();
    const error = [cause, this.stderr.trim()].filter(Boolean).join(': ');
    this.listener.onEnd({ wasReady, wasKilled, error });
  }
}
