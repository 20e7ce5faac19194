import { type Draw } from '../world/fate.js';
import { ClientPath } from './client-path.js';
import { type WorkerMachine, type WorkerProcess } from './worker-process.js';
import { type WorkforceParts } from './workforce.js';

/** An application on a machine. It has no process between its death and its restart. */
export interface Application {
  readonly machine: WorkerMachine;
  readonly process: WorkerProcess | undefined;
  start(): void;
  kill(): void;
}

export function machineOf(parts: WorkforceParts, number: number): WorkerMachine {
  const { fate, profile, clockDrift } = parts;
  const draw = fate.draw('clock', number);
  const path = new ClientPath(parts, parts.counts, number, profile.clogChance, profile.clogMs);
  const clock = { offsetMs: draw.below(1_000_000), rate: 1 + clockDrift * (draw.next() - 0.5) };
  return { number, path, clock, wallOffsetMs: 0 };
}

/** Pauses and kills workers, and sets their wall clocks. */
export class WorkerTrouble {
  private isCalm = false;
  private strokes = 0;

  constructor(
    private readonly parts: WorkforceParts,
    private readonly workers: readonly Application[],
  ) {}

  start(): void {
    if (this.parts.profile.troubleEveryMs > 0) this.strikeLater();
  }

  /** Ends all faults. Every worker runs afterwards. */
  stop(): void {
    this.isCalm = true;
    for (const worker of this.workers) {
      worker.machine.path.isCalm = true;
      worker.process?.gate.resume();
      if (worker.process === undefined) worker.start();
    }
  }

  private strikeLater(): void {
    const { fate, schedule, profile } = this.parts;
    const draw = fate.draw('trouble of workers', 0, ++this.strokes);
    schedule.after(draw.below(2 * profile.troubleEveryMs), 'trouble for a worker', () => {
      if (this.isCalm) return;
      this.strike(draw);
      this.strikeLater();
    });
  }

  private strike(draw: Draw): void {
    const { schedule, counts } = this.parts;
    const worker = draw.pick(this.workers);
    const { process, machine } = worker;
    if (process === undefined) return;
    const point = draw.next();
    if (point < 0.55) {
      counts.workerPauses++;
      process.gate.stop();
      const resume = (): void => process.gate.resume();
      schedule.after(draw.below(5_000), `worker ${machine.number} goes on`, resume);
    } else if (point < 0.8) {
      counts.workerDeaths++;
      worker.kill();
      schedule.after(draw.between(5, 1_500), 'a worker may start', () => {
        if (worker.process === undefined) worker.start();
      });
    } else {
      counts.workerClockJumps++;
      machine.wallOffsetMs += draw.pick([-3_600_000, -1_500, 700, 3_600_000]);
    }
  }
}
