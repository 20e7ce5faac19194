import { type Held } from '@conclave/client';
import { Application } from './application.js';
import { callElection, electionNames, type LastingCandidate } from './election-calls.js';
import { callLock, callUnusedLock } from './lock-calls.js';
import { World } from './world.js';

const actions = 30;
/** Longer than the longest step, plus a TTL and a cooldown. */
const recoveryMs = 45_000;

/** Runs the program that a seed generates, then lets the faults stop, and closes every client. */
export async function runScenario(seed: number, plant?: (held: Held) => void): Promise<World> {
  const scenario = new Scenario(new World(seed, plant));
  await scenario.act();
  await scenario.recover();
  await scenario.closeAll();
  return scenario.world;
}

class Scenario {
  private readonly applications: Application[] = [];
  private readonly lasting: LastingCandidate[] = [];
  private readonly hasFaults: boolean;
  private starts = 0;

  constructor(readonly world: World) {
    // Faults excuse the loss of a hold, so the drains are checked best without them.
    this.hasFaults = world.draw.chance(0.5);
  }

  async act(): Promise<void> {
    const { draw, conclave } = this.world;
    for (let count = 0; count < actions; count += 1) {
      const action = draw.pick([
        'lock',
        'lock',
        'lock',
        'unused lock',
        'election',
        'election',
        'eligibility',
        'fault',
        'close',
      ] as const);
      if (action === 'lock') void callLock(this.application());
      else if (action === 'unused lock') void callUnusedLock(this.application());
      else if (action === 'election') void callElection(this.application(), this.lasting);
      else if (action === 'eligibility') this.changeEligibility();
      else if (action === 'fault') await this.injectFault();
      else if (draw.chance(0.6)) void this.application().close();
      // Some actions follow after a few microtasks, in the middle of the SDK's requests.
      if (draw.chance(0.25)) for (let ticks = draw.below(80); ticks > 0; ticks -= 1) await Promise.resolve();
      else await conclave.advance(draw.pick([0, 300, 1_000, 2_500, 6_000]));
    }
  }

  /** One of three processes. It restarts after its client has closed. */
  private application(): Application {
    const at = this.world.draw.below(3);
    const known = this.applications.findLast(({ name }) => name.startsWith(`p${at}`));
    if (known !== undefined && known.closed === undefined) return known;
    const application = new Application(this.world, `p${at}.${++this.starts}`);
    this.applications.push(application);
    return application;
  }

  private changeEligibility(): void {
    const { world } = this;
    const participants = this.lasting.filter((each) => each.eligible$ !== undefined && each.mustCampaign());
    if (participants.length === 0) return;
    const { title, eligible$ } = world.draw.pick(participants);
    const values = world.draw.pick([[true], [false], [true, false], [false, true], [true, false, true]]);
    world.note(`${title} gets the eligibility ${values.join(', ')}`);
    for (const value of values) eligible$?.next(value);
  }

  private async injectFault(): Promise<void> {
    const { world } = this;
    const { draw } = world;
    if (!this.hasFaults) return;
    // A fault in the middle of a grant has its own tests. Here, the model must know every holder.
    await world.conclave.settle();
    const fault = draw.pick(['outage', 'outage', 'outage', 'leader change', 'stall'] as const);
    if (fault === 'leader change') return world.moveLeader();
    if (fault === 'stall') return world.stall(draw.pick([1_500, 5_000, 20_000]));
    world.partition(draw.pick(['both', 'requests', 'answers'] as const));
    void world.sleep(draw.pick([1_000, 5_500, 13_000, 16_000])).then(() => world.heal());
  }

  async recover(): Promise<void> {
    const { world } = this;
    world.note('the faults stop');
    world.isCalm = true;
    world.heal();
    await world.conclave.advance(recoveryMs);
    for (const { title, election, eligible$, role } of this.lasting.filter((each) => each.mustCampaign())) {
      const isLed = world.holds.some(({ access, held }) => access.names.includes(election) && held.isHeld());
      if (eligible$?.value !== false && !isLed) world.fail('has a leader', `${title} waits without a leader`);
      if (eligible$?.value === false && role !== 'follower')
        world.fail('eligibility', `${title} is a ${role}`);
    }
  }

  async closeAll(): Promise<void> {
    const { world } = this;
    for (const application of this.applications) {
      const isOwn = ({ title }: LastingCandidate): boolean => title.includes(` ${application.name} `);
      const participations = this.lasting.filter((each) => each.eligible$ !== undefined && isOwn(each));
      void application.close().then(async () => {
        await world.sleep(0);
        for (const { title } of participations)
          if (world.unsettled.has(title)) world.fail('completes at close', `${title} outlives its client`);
      });
    }
    await world.conclave.advance(4_000);
    await this.checkQueues();
    await world.conclave.advance(30_000);
    for (const title of world.unsettled) world.fail('settles', `${title} has not settled`);
  }

  private async checkQueues(): Promise<void> {
    const { world } = this;
    const { locks, elections } = world.conclave.client();
    const queues = await Promise.all([
      locks.mutex(['a', 'b']).queue(),
      locks.rwlock('rw').write.queue(),
      ...electionNames.map((name) => elections.election(name).candidates()),
    ]);
    const keys = new Set(queues.flatMap((queue) => queue.map(({ key }) => key)));
    if (keys.size > 0) world.fail('no keys left', `${[...keys].join(', ')} outlive their clients`);
  }
}
