import { type Draw } from '../../simulator/world/fate.js';
import { Application, startPrimary } from './application.js';
import { type FleetProcess } from './fleet-process.js';
import { type Effect, type Fleet } from './scenario.js';
import { type Site } from './site.js';
import { WrappedCommand } from './wrapped-command.js';

const backoffMaxMs = 300_000;
/** A deployment replaces this fraction of the fleet at once. */
const surge = 0.25;

/** A place in the fleet, which its supervisor keeps filled. */
export interface Slot {
  readonly name: string;
  readonly build: string;
  readonly isTask: boolean;
  process: FleetProcess | undefined;
  restartMs: number;
  isRetired: boolean;
  /** True when its machine fails all work, whatever the values are. */
  isSick: boolean;
}

/** Starts, restarts, replaces and scales processes, as Kubernetes does. */
export class Supervisor {
  slots: readonly Slot[] = [];
  private readonly draw: Draw;
  private names = 0;

  /** @param effects by released value. */
  constructor(
    private readonly site: Site,
    private readonly fleet: Fleet,
    private readonly effects: Readonly<Record<string, Effect | undefined>>,
  ) {
    const { role, size, hasSideTask, builds, taskMs, taskPauseMs } = fleet;
    this.draw = site.newRandom();
    if (role === 'cluster') startPrimary(site);
    const spreadMs = role === 'tasks' ? taskMs + taskPauseMs : 5_000;
    for (let at = 0; at < size; at++) this.add(builds[at % builds.length], this.draw.below(spreadMs));
    if (hasSideTask) this.startIn(this.newSlot(this.draw.pick([...builds, 'task']), true), 0);
  }

  /** Replaces every process. One stops when its successor is up, so a deployment that cannot start stalls. */
  deploy(): void {
    const waiting = [...this.slots];
    const replaceNext = (): void => {
      const old = waiting.shift();
      if (old === undefined) return;
      this.whenUp(this.add(old.build), () => {
        this.retire(old);
        replaceNext();
      });
    };
    for (let count = Math.ceil(surge * waiting.length); count > 0; count--) replaceNext();
  }

  /** Adds or removes a third of the fleet. */
  scale(): void {
    const grows = this.slots.length === 1 || this.draw.chance(0.5);
    for (let count = Math.ceil(this.slots.length / 3); count > 0; count--) {
      if (grows) this.add(this.anySlot().build);
      else this.retire(this.anySlot());
    }
  }

  kill(): void {
    this.anySlot().process?.kill();
  }

  /** Ends a process that its supervisor has often restarted already. */
  backOff(): void {
    const slot = this.anySlot();
    slot.restartMs = this.draw.between(40_000, backoffMaxMs);
    slot.process?.kill();
  }

  sicken(): void {
    this.anySlot().isSick = true;
  }

  private anySlot(): Slot {
    return this.draw.pick(this.slots);
  }

  private add(build: string, delayMs = 0): Slot {
    const slot = this.newSlot(build, this.fleet.role === 'tasks');
    this.slots = [...this.slots, slot];
    this.startIn(slot, delayMs);
    return slot;
  }

  private newSlot(build: string, isTask: boolean): Slot {
    const { restartMs } = this.fleet;
    const name = this.newName();
    return { name, build, isTask, process: undefined, restartMs, isRetired: false, isSick: false };
  }

  private retire(slot: Slot): void {
    slot.isRetired = true;
    this.slots = this.slots.filter((each) => each !== slot);
    slot.process?.stop();
  }

  private startIn(slot: Slot, delayMs: number): void {
    const { site, fleet } = this;
    site.time.after(delayMs, () => {
      if (slot.isRetired) return;
      slot.process = new (fleet.role === 'wrapped' ? WrappedCommand : Application)({
        site,
        fleet,
        id: fleet.keepsIds ? slot.name : this.newName(),
        build: slot.build,
        isTask: slot.isTask,
        effectOf: (value) => this.effectOf(value, slot),
        onEnd: (hasCrashed) => this.onEnd(slot, hasCrashed),
      });
    });
  }

  private onEnd(slot: Slot, hasCrashed: boolean): void {
    slot.process = undefined;
    this.startIn(slot, hasCrashed ? slot.restartMs : this.fleet.taskPauseMs);
    if (hasCrashed) slot.restartMs = Math.min(backoffMaxMs, 2 * slot.restartMs);
  }

  private effectOf(value: unknown, { build }: Slot): Effect {
    const effect = this.effects[String(value)] ?? {};
    return (effect.build ?? build) === build ? effect : {};
  }

  private whenUp(slot: Slot, run: () => void): void {
    const { process } = slot;
    const isUnready = process instanceof Application && process.effect.isUnready === true;
    if (process?.isUp === true && !isUnready) run();
    else this.site.time.after(1_000, () => this.whenUp(slot, run));
  }

  /** The center selects canaries by name, so names must not reveal the order of starts. */
  private newName(): string {
    return `pod-${this.draw.below(36 ** 3).toString(36)}-${this.names++}`;
  }
}
