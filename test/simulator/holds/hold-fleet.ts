import { HoldCheck } from '../checks/hold-check.js';
import { type PlantedBug } from '../planted/planted-bug.js';
import { machineOf, WorkerTrouble } from '../workers/worker-trouble.js';
import { type WorkforceParts } from '../workers/workforce.js';
import { type Member } from '../world/member.js';
import { HoldInstance } from './hold-instance.js';
import { type HoldEvent, type HoldParts } from './hold-parts.js';
import { type HoldProfile } from './hold-profile.js';

export type HoldCounts = Partial<Record<HoldEvent | 'turns' | 'keysDeletedByExits', number>>;

/** The applications of a world with limits and exits, and their faults. */
export class HoldFleet {
  readonly check: HoldCheck;
  private readonly instances: readonly HoldInstance[];
  private readonly trouble: WorkerTrouble;
  private readonly counts: HoldCounts = {};

  constructor(world: WorkforceParts, holds: HoldProfile, planted: PlantedBug | undefined) {
    this.check = new HoldCheck(world.log, world.leases.revocations);
    const count = (event: HoldEvent): void => {
      this.counts[event] = (this.counts[event] ?? 0) + 1;
    };
    const parts: HoldParts = { ...world, profile: holds.instances, holds, check: this.check, planted, count };
    this.instances = Array.from(
      { length: holds.instances.workers },
      (_, at) => new HoldInstance(parts, machineOf(parts, 81 + at)),
    );
    this.trouble = new WorkerTrouble(parts, this.instances);
  }

  get areOver(): boolean {
    return this.instances.every(({ isOver }) => isOver);
  }

  start(): void {
    for (const instance of this.instances) instance.start();
    this.trouble.start();
  }

  broken(member: Member): void {
    for (const { process } of this.instances) process?.broken(member);
  }

  /** There are no further faults or exits. */
  finish(): void {
    for (const instance of this.instances) instance.isCalm = true;
    this.trouble.stop();
  }

  count(): HoldCounts {
    return { ...this.counts, turns: this.check.turns, keysDeletedByExits: this.check.exits.deletedKeys };
  }
}
