import { type Rollout } from '@conclave/center-api';
import { ann, billing, limits, RolloutWorld, type WorldInstance } from './rollout-world.js';

/** What version 2 does. `hotfix` is healthy, and a release interrupts it. */
const scenarios = [
  'healthy',
  'unhealthy',
  'hotfix',
  'crashes',
  'healthy',
  'rejected',
  'killed',
  'unhealthy-in-zone',
] as const;
const fleetSize = 6;
const faultsMax = 5;
const secondsMax = 1_500;

/** One seeded rollout, with faults in the store, the centers and the instances. */
export class RolloutSimulation {
  readonly scenario: (typeof scenarios)[number];
  readonly violations: string[] = [];
  private world!: RolloutWorld;
  private state: number;
  private second = 0;
  private readonly planned = new Map<number, (() => unknown)[]>();
  private quorumBackAt = 0;
  private cleanRestarts = 0;
  private hasHotfix = false;

  constructor(seed: number) {
    this.scenario = scenarios[seed % scenarios.length]!;
    this.state = Math.imul(seed + 1, 0x9e3779b1) >>> 0;
  }

  /** @returns the ended rollout (resolves). Broken promises are in `violations`. */
  async run(): Promise<Rollout> {
    const world = (this.world = await RolloutWorld.open(fleetSize, 2));
    try {
      world.isHealthy = (instance) => !this.isSick(instance);
      world.onReceive = (instance) => this.onReceive(instance);
      const plan = { steps: ['1', '50%', '100%'], bakeMs: 30_000 };
      let rollout = await world.rollOut(plan, this.scenario === 'rejected' ? { max: 'seven' } : {});
      for (let count = 0; count < faultsMax; count += 1) this.later(this.below(150), () => this.fault());
      if (this.scenario === 'hotfix') this.later(this.below(80), () => this.hotfix());
      while (rollout.endedAt === undefined && this.second < secondsMax) {
        await this.tick();
        if (this.hasQuorum) rollout = await world.any.rollouts.get(ann, rollout);
      }
      await world.conclave.advance('10s');
      this.check(rollout);
      return rollout;
    } finally {
      await world.close();
    }
  }

  private get hasQuorum(): boolean {
    return this.second > this.quorumBackAt;
  }

  private async tick(): Promise<void> {
    const { conclave } = this.world;
    // Leases do not expire without a leader, and a new leader gives each its full TTL.
    if (this.second <= this.quorumBackAt && this.second > 0) conclave.moveLeader();
    if (this.second === this.quorumBackAt) conclave.heal();
    for (const action of this.planned.get(this.second) ?? []) await action();
    await conclave.advance('1s');
    this.second += 1;
  }

  private async fault(): Promise<void> {
    const { world } = this;
    const kind = this.below(6);
    if (kind === 0) return world.conclave.moveLeader();
    if (kind === 1) {
      world.conclave.partition(this.pick(['both', 'requests', 'answers'] as const));
      this.quorumBackAt = Math.max(this.quorumBackAt, this.second + 1 + this.below(45));
    } else if (kind === 2 || kind === 3) {
      // The oldest running center usually drives. A suspended one returns and still believes that it does.
      const { clock } = this.below(4) === 0 ? this.pick(world.centers) : world.any;
      if (clock.isSuspended) return;
      clock.suspend();
      if (kind === 3) this.later(3 + this.below(30), () => clock.resume());
      await world.startCenter();
    } else if (this.cleanRestarts++ < 2) {
      // A third clean stop of a lone canary would abort by design.
      this.restart(this.pick([...world.instances.values()]), 'clean');
    }
  }

  private restart(instance: WorldInstance, how: 'clean' | 'crash'): void {
    const { name, client, clock } = instance;
    if (clock.isSuspended || this.world.instances.get(name) !== instance) return;
    this.world.instances.delete(name);
    if (how === 'crash') clock.suspend();
    else void client.close().then(() => clock.suspend());
    // A deployment gives the new process another name; a container restart keeps it.
    const next = this.below(2) === 0 ? name : `${name}-${this.second}`;
    this.later(6 + this.below(10), () => this.world.startInstance(next));
  }

  private async hotfix(): Promise<void> {
    if (!this.hasQuorum) return this.later(1, () => this.hotfix());
    await this.world.release({ version: 3 }, [this.pick([billing, limits])]);
    this.hasHotfix = true;
  }

  private isSick({ name, versions }: WorldInstance): boolean {
    if (versions[0] !== 2) return false;
    return (
      this.scenario === 'unhealthy' || (this.scenario === 'unhealthy-in-zone' && /^pod-[456]/.test(name))
    );
  }

  private onReceive(instance: WorldInstance): void {
    const { name, versions } = instance;
    if (versions.length === 2 && (versions[0] === 2) !== (versions[1] === 2))
      this.violations.push(`${name} saw a mix of namespaces: ${versions.join()}`);
    if (versions[0] !== 2 || (this.scenario !== 'crashes' && this.scenario !== 'killed')) return;
    // A liveness probe ends a process cleanly.
    const how = this.scenario === 'crashes' ? 'crash' : 'clean';
    this.later(this.below(8), () => instance.versions[0] === 2 && this.restart(instance, how));
  }

  private check({ state, reason }: Rollout): void {
    const expected = this.scenario === 'healthy' ? 'promoted' : 'aborted';
    if (state !== expected)
      this.violations.push(`a rollout that is ${this.scenario} was ${state} (${reason?.code})`);
    for (const { name, versions } of this.world.instances.values()) {
      const wanted = state === 'promoted' ? '2,2' : this.hasHotfix ? '1,3' : '1,1';
      if ([...versions].sort().join() !== wanted)
        this.violations.push(`${name} ends with ${versions.join()}`);
    }
    this.violations.push(...this.world.defects.map((error) => `internal error: ${String(error)}`));
  }

  private later(seconds: number, action: () => unknown): void {
    const at = this.second + 1 + seconds;
    this.planned.set(at, [...(this.planned.get(at) ?? []), action]);
  }

  private below(limit: number): number {
    this.state = (Math.imul(this.state, 1_664_525) + 1_013_904_223) >>> 0;
    return Math.floor((this.state / 2 ** 32) * limit);
  }

  private pick<T>(items: readonly T[]): T {
    return items[this.below(items.length)]!;
  }
}
