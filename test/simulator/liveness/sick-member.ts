import { isConclaveError, type Leadership } from '@conclave/client';
import { type Network } from '../network/network.js';
import { type WorkforceParts } from '../workers/workforce.js';
import { type Draw } from '../world/fate.js';
import { type Member } from '../world/member.js';
import { Violation } from '../world/violation.js';
import { IdleClient, leaseOptions, newsElection } from './idle-client.js';

const sicknesses = ['stalled', 'lagging', 'full'] as const;
type Sickness = (typeof sicknesses)[number];

/** Every idle client must have its event and its turn within this time. */
const progressBoundMs = 10_000;
const setupBoundMs = 30_000;
/** Several segments of the log, so that a full disk runs out of preallocated space. */
const ballast = 'x'.repeat(20_000);

/**
 * Checks R14. All other faults have ended, and one member falls sick until the check is over. The ordinary clients
 * continue meanwhile, so their responses from that member are checked too.
 */
export class SickMember {
  private readonly draw: Draw;
  private idle: readonly IdleClient[] = [];

  constructor(
    private readonly parts: WorkforceParts,
    private readonly network: Network,
  ) {
    this.draw = parts.fate.draw('sick member');
  }

  async run(): Promise<void> {
    const { parts, draw } = this;
    const { members, schedule } = parts;
    await this.settle();
    const sickness = draw.pick(sicknesses);
    // A leader cannot lag behind itself.
    const victim = draw.pick(members.filter((member) => sickness !== 'lagging' || !leads(member)));
    const sound = members.filter((member) => member !== victim);
    const publisher = new IdleClient(parts, 80, draw.pick(sound));
    this.idle = members.map((home) => new IdleClient(parts, 80 + home.number, home));
    await this.complete('idle clients start', Promise.all(this.idle.map((each) => each.start())));
    const election = publisher.client.elections.election(newsElection, leaseOptions);
    const news = await this.complete('the publisher leads', election.campaign({ value: 'none' }));
    let heal = (): void => undefined;
    await this.round(1, publisher, news, () => (heal = this.infect(victim, sickness)));
    await this.round(2, publisher, news, () => undefined);
    this.checkService(victim, sickness);
    const closing = [publisher, ...this.idle].map(({ client }) => client.close());
    await this.complete('idle clients close', Promise.all(closing));
    schedule.note(`member ${victim.number} is cured`);
    heal();
  }

  /** Waits until the earlier faults, such as slow writes that are still under way, have had their last effects. */
  private async settle(): Promise<void> {
    const { members, schedule, log } = this.parts;
    await schedule.run(schedule.now + 5_000, () => false);
    const index = log.last;
    const serves = ({ engine, log: own }: Member): boolean =>
      engine !== undefined && engine.state.outOfServiceCause() === undefined && own.applied >= index;
    await schedule.within(
      'R11',
      'all members serve',
      setupBoundMs,
      () => members.every(serves) && members.some(leads),
    );
  }

  /** Lets all idle clients queue behind the publisher, which then publishes an event and releases the lock. */
  private async round(
    round: number,
    publisher: IdleClient,
    news: Leadership,
    strike: () => void,
  ): Promise<void> {
    const { schedule } = this.parts;
    const fail = (error: unknown): void => schedule.fail(error);
    const held = await this.complete('the publisher has the lock', publisher.queue.acquire());
    for (const each of this.idle) each.takeTurn().catch(fail);
    await schedule.run(schedule.now + this.draw.between(1_000, 3_000), () => false);
    strike();
    const text = `round ${round}`;
    const publish = async (): Promise<void> => {
      await repeated(() => publisher.client.kv.put('/liveness/ballast', ballast));
      await repeated(() => news.proclaim(text));
      await held.release();
    };
    publish().catch((error: unknown) =>
      fail(new Violation('R14', `a sound member failed: ${String(error)}`)),
    );
    await schedule.within(
      'R14',
      `every idle client has the event and the lock of ${text}`,
      progressBoundMs,
      () => this.idle.every((each) => each.news === text && each.turns === round),
    );
  }

  /** Returns the cure. */
  private infect(victim: Member, sickness: Sickness): () => void {
    this.parts.schedule.note(`member ${victim.number} falls sick: ${sickness}`);
    switch (sickness) {
      case 'stalled':
        return victim.faults.stall();
      case 'lagging':
        return this.network.withholdEntries(victim.number);
      case 'full':
        victim.setCapacity(0);
        return () => victim.setCapacity(Number.POSITIVE_INFINITY);
    }
  }

  private checkService(victim: Member, sickness: Sickness): void {
    const loser = this.idle.find((each) => !each.isLockHeld());
    if (loser !== undefined) throw new Violation('R14', `client ${loser.number} has lost its lock`);
    for (const member of this.parts.members) {
      const state = member.engine?.state.outOfServiceCause() ?? 'in service';
      const expected = member === victim ? sickness : 'in service';
      if (state !== expected)
        throw new Violation('R14', `member ${member.number} is ${state}, not ${expected}`);
    }
  }

  private async complete<T>(what: string, work: Promise<T>): Promise<T> {
    let isSettled = false;
    void Promise.allSettled([work]).then(() => (isSettled = true));
    await this.parts.schedule.within('R14', what, setupBoundMs, () => isSettled);
    return work;
  }
}

function leads({ engine, id }: Member): boolean {
  return engine?.state.leader() === id;
}

/** A change of leader can leave the outcome of a write unknown, as after a crash. */
async function repeated(write: () => Promise<unknown>): Promise<void> {
  try {
    await write();
  } catch (error) {
    if (!isConclaveError(error) || error.code !== 'maybe-applied') throw error;
    await repeated(write);
  }
}
