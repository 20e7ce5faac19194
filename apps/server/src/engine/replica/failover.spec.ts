import { describe, expect, it } from 'vitest';
import { SeededRandom } from '../platform/seeded-random.js';
import { type PeerMessage } from './peer-message.js';
import { TestCluster } from './testing/test-cluster.js';
import { type TestMember } from './testing/test-member.js';
import { delivered, lost } from './testing/test-network.js';

const seeds = process.env['CONCLAVE_FULL'] === '1' ? 100 : 10;

/** A cluster whose leader is about to be killed. Its followers are ordered by id. */
class Failover {
  readonly leader: TestMember;
  readonly followers: readonly TestMember[];
  private readonly termBefore: number;

  private constructor(readonly cluster: TestCluster) {
    this.leader = cluster.leader;
    this.followers = cluster.followers;
    this.termBefore = this.newestTerm;
  }

  /** @param tickOffsetMs The time between the ticks of one follower and the next. */
  static async prepare(size: number, tickOffsetMs: number): Promise<Failover> {
    const cluster = await TestCluster.found(size);
    const start = cluster.clock.now();
    for (const [i, follower] of cluster.followers.entries()) {
      await cluster.run(start + (i + 1) * (1_000 + tickOffsetMs) - cluster.clock.now());
      follower.kill();
      await cluster.restart(follower);
    }
    // The followers have just ticked.
    await cluster.run(500);
    return new Failover(cluster);
  }

  get newTerms(): number {
    return this.newestTerm - this.termBefore;
  }

  private get newestTerm(): number {
    return Math.max(...this.cluster.network.sent.map((sent) => (sent.kind === 'vote' ? sent.term : 0)));
  }

  /** The leader appends an entry that these followers do not receive. */
  async appendWithout(...lagging: readonly TestMember[]): Promise<void> {
    const { cluster } = this;
    cluster.network.fateOf = ({ to }) => (lagging.some(({ id }) => id === to) ? lost : delivered);
    cluster.put(this.leader, 'last');
    await cluster.run(5);
    cluster.network.fateOf = undefined;
  }

  /** The follower's transport reports that the leader is unreachable. */
  report(follower: TestMember, afterMs: number): void {
    this.cluster.clock.after(afterMs, () => follower.transport!.onUnreachable!(this.leader.id));
  }

  /** The follower reads a last message of the leader, and then the end of that stream. */
  deliverLate(follower: TestMember, afterMs: number): void {
    const isMatch = ({ kind, from, to }: PeerMessage): boolean =>
      kind === 'heartbeat' && from === this.leader.id && to === follower.id;
    const message = this.cluster.network.sent.findLast(isMatch)!;
    this.cluster.clock.after(afterMs, () => {
      follower.transport!.onMessage!(message);
      follower.transport!.onUnreachable!(this.leader.id);
    });
  }

  /** Kills the leader. Returns the milliseconds until a put through each follower is acknowledged. */
  async kill(): Promise<number> {
    const { cluster } = this;
    const killedAt = cluster.clock.now();
    this.leader.kill();
    const puts = this.followers.map((follower) => cluster.put(follower, `through-${follower.id}`));
    await cluster.until(() => puts.every(({ isDone }) => isDone));
    expect(puts.map(({ error }) => error)).toEqual(puts.map(() => undefined));
    return cluster.clock.now() - killedAt;
  }
}

describe('failover after the leader is killed', () => {
  it('does not wait for the next tick', async () => {
    const failover = await Failover.prepare(3, 20);
    for (const follower of failover.followers) failover.report(follower, 1);
    expect(await failover.kill()).toBeLessThan(40);
  });

  it.each([3, 5])('takes one term when the followers in a cluster of %i tick together', async (size) => {
    const failover = await Failover.prepare(size, 0);
    for (const follower of failover.followers) failover.report(follower, 1);
    expect(await failover.kill()).toBeLessThan(40);
    expect(failover.newTerms).toBe(1);
  });

  it('repeats a split vote without waiting for the election timeout', async () => {
    const failover = await Failover.prepare(3, 0);
    const [first, second] = failover.followers;
    // The first one is notified so much later that both campaign at once.
    failover.report(first, 31);
    failover.report(second, 1);
    expect(await failover.kill()).toBeLessThan(200);
    expect(failover.newTerms).toBe(2);
  });

  it('repeats a pre-vote that a lagging follower ignored before it was notified', async () => {
    const failover = await Failover.prepare(3, 20);
    const [ahead, lagging] = failover.followers;
    await failover.appendWithout(lagging);
    failover.report(ahead, 1);
    failover.report(lagging, 110);
    expect(await failover.kill()).toBeLessThan(200);
  });

  it('continues after a late message of the dead leader', async () => {
    const failover = await Failover.prepare(3, 20);
    for (const follower of failover.followers) {
      failover.report(follower, 1);
      failover.deliverLate(follower, 5);
    }
    expect(await failover.kill()).toBeLessThan(50);
  });

  it('repeats a vote request that was lost', async () => {
    const failover = await Failover.prepare(3, 20);
    const [ahead, lagging] = failover.followers;
    await failover.appendWithout(lagging);
    let requests = 0;
    failover.cluster.network.fateOf = ({ kind, to }) =>
      kind === 'vote' && to === lagging.id && ++requests === 1 ? lost : delivered;
    for (const follower of [ahead, lagging]) failover.report(follower, 1);
    expect(await failover.kill()).toBeLessThan(150);
  });

  it('recovers when a slower candidate deposes the new leader', async () => {
    const failover = await Failover.prepare(5, 20);
    const [first, ahead, ...others] = failover.followers;
    await failover.appendWithout(first, ...others);
    const { network } = failover.cluster;
    const hasVotedTwice = (): boolean => failover.newTerms >= 2;
    // The first one wins. Its entry is still on its way when the one with the longer log wins a pre-vote.
    network.fateOf = ({ kind, from }) => {
      if (kind === 'append') return hasVotedTwice() ? delivered : [80];
      if (kind === 'heartbeat') return hasVotedTwice() ? delivered : lost;
      return kind === 'vote' && from === ahead.id ? [40] : delivered;
    };
    for (const follower of failover.followers) failover.report(follower, 1);
    expect(await failover.kill()).toBeLessThan(300);
    expect(failover.newTerms).toBe(3);
  });

  it.each([3, 5])('takes one term in a cluster of %i with slow disks', async (size) => {
    const failover = await Failover.prepare(size, 20);
    for (const follower of failover.followers) {
      follower.diskMs = 40;
      failover.report(follower, 1);
    }
    expect(await failover.kill()).toBeLessThan(1_000);
    expect(failover.newTerms).toBe(1);
  });

  it.each([3, 5])('takes less than 300 ms in a cluster of %i, in random orders of events', async (size) => {
    const times: number[] = [];
    for (let seed = 1; seed <= seeds; seed++) {
      const random = new SeededRandom(seed);
      const failover = await Failover.prepare(size, random.below(100));
      await failover.appendWithout(...failover.followers.filter(() => random.oneIn(2)));
      failover.cluster.network.fateOf = () => [0.2 + random.below(40) / 10];
      for (const follower of failover.followers) {
        follower.diskMs = 0.1 + random.below(20) / 10;
        failover.report(follower, random.below(50));
        if (random.oneIn(3)) failover.deliverLate(follower, random.below(50));
      }
      times.push(await failover.kill());
    }
    expect(Math.max(...times)).toBeLessThan(300);
  });
});

describe('a wrong report that the leader is unreachable', () => {
  it.each([3, 5])('causes no election in a cluster of %i', async (size) => {
    const failover = await Failover.prepare(size, 20);
    const { cluster, leader, followers } = failover;
    // Each follower in turn loses its connections to the leader, for longer than an early election lasts.
    for (const follower of followers) {
      const pair = [leader.id, follower.id];
      cluster.network.fateOf = ({ from, to }) =>
        pair.includes(from) && pair.includes(to) ? lost : delivered;
      failover.report(follower, 1);
      await cluster.run(2_500);
      cluster.network.fateOf = undefined;
      await cluster.run(150);
    }
    expect(cluster.leader).toBe(leader);
    expect(failover.newTerms).toBe(0);
  });
});
