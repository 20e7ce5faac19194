import { type WorkerMachine, type WorkerProcess } from '../workers/worker-process.js';
import { type Application } from '../workers/worker-trouble.js';
import { HoldCallers } from './hold-callers.js';
import { type HoldParts } from './hold-parts.js';

/** An application whose process exits at a random moment, and is restarted. */
export class HoldInstance implements Application {
  process: WorkerProcess | undefined;
  /** When true, the process no longer exits, and its callers stop after their next turn. */
  isCalm = false;
  isOver = false;
  private lives = 0;

  constructor(
    private readonly parts: HoldParts,
    readonly machine: WorkerMachine,
  ) {}

  start(): void {
    const { parts, machine } = this;
    const { fate, schedule, holds } = parts;
    const callers = new HoldCallers(parts, machine, ++this.lives, () => this.isCalm);
    this.process = callers.process;
    callers.run().then(
      () => (this.isOver = true),
      (error: unknown) => schedule.fail(error),
    );
    const draw = fate.draw('exit', machine.number, this.lives);
    this.process.clock.setTimer(draw.below(2 * holds.exitAfterMs), () => {
      if (this.isCalm) return;
      callers.exit(draw);
      this.process = undefined;
      schedule.after(draw.between(5, 1_000), `worker ${machine.number} restarts`, () => {
        if (this.process === undefined) this.start();
      });
    });
  }

  kill(): void {
    this.parts.schedule.note(`worker ${this.machine.number} dies`);
    this.process?.kill();
    this.process = undefined;
  }
}
