import { describe, expect, it } from 'vitest';
import { type AppliedMark, type Backend } from '../backend/backend.js';
import { ManualClock } from '../platform/manual-clock.js';
import { type Disk } from '../platform/disk.js';
import { type MemberId } from '../raft/message.js';
import { type RawNode } from '../raft/raw-node.js';
import { type LogCut } from './log-cut.js';
import { NoPeers, ReceiverFullError } from './peer-transport.js';
import { SnapshotTransfer } from './snapshot-transfer.js';
import { TestCluster } from './testing/test-cluster.js';
import { type TestMember } from './testing/test-member.js';
import { delivered, lost } from './testing/test-network.js';

/** A cluster that keeps few entries, with a member that needs a snapshot. */
async function lagging(): Promise<{ cluster: TestCluster; member: TestMember }> {
  const cluster = await TestCluster.found(3, { retainedEntries: 10 });
  const [member] = cluster.followers;
  cluster.network.isolate(member.id);
  for (let n = 0; n < 40; n++)
    await cluster.answered(cluster.put(cluster.leader, `k${n}`, 'v'.repeat(4_000)));
  await cluster.run(4_000);
  return { cluster, member };
}

function alarms(member: TestMember): readonly string[] {
  return member.engine!.state.alarms();
}

describe('a member whose disk has no room for the snapshot that it is sent', () => {
  it('drops the snapshot and leaves service; with room it installs the next one', async () => {
    const { cluster, member } = await lagging();
    let states = 0;
    const { transport } = member;
    const take = transport!.onSnapshot!;
    transport!.onSnapshot = (state) => {
      states++;
      // The received file fits on the disk, but its copy in the backend's directory does not.
      if (states <= 2) member.leaveRoom(20_000);
      take(state);
    };
    cluster.network.rejoin(member.id);
    await cluster.until(() => states === 2);
    await cluster.until(() => member.engine!.state.outOfServiceCause() === 'full');
    expect(member.failure).toBeUndefined();
    expect(await cluster.read(cluster.leader, 'k39')).toMatch(/@1$/);
    member.leaveRoom(10_000_000);
    await cluster.until(() => member.engine!.state.outOfServiceCause() === undefined);
    expect(await cluster.read(member, 'k39')).toMatch(/@1$/);
    expect(alarms(member)).toEqual([]);
    expect((await cluster.answered(cluster.put(member, 'after'))).error).toBeUndefined();
    member.kill();
    await cluster.restart(member);
    expect(await cluster.read(member, 'after')).toBe('v@1');
  });

  it('gets the next snapshot later if the last one took long, when it cannot even receive them', async () => {
    const { cluster, member } = await lagging();
    const sentAt: number[] = [];
    cluster.leader.transport!.sendSnapshot = () => {
      sentAt.push(cluster.clock.now());
      return new Promise((_, reject) => cluster.clock.after(1_000, () => reject(new ReceiverFullError())));
    };
    cluster.network.rejoin(member.id);
    await cluster.until(() => sentAt.length === 2);
    expect(sentAt[1] - sentAt[0]).toBeGreaterThan(10_000);
  });

  it('does not make the leader send snapshots without a pause', async () => {
    const { cluster, member } = await lagging();
    let states = 0;
    const take = member.transport!.onSnapshot!;
    member.transport!.onSnapshot = (state) => {
      states++;
      member.leaveRoom(20_000);
      take(state);
    };
    cluster.network.rejoin(member.id);
    await cluster.until(() => states === 1);
    await cluster.run(10_000);
    expect(states).toBeGreaterThan(2);
    expect(states).toBeLessThanOrEqual(6);
  });
});

/**
 * A member without a leader whose disk had no room for the next log segment. It has given up proposing the
 * alarm, which it needs because the others report full disks too.
 */
async function fullAndAlone(): Promise<{ cluster: TestCluster; member: TestMember }> {
  const cluster = await TestCluster.found(3);
  const member = cluster.leader;
  for (const { transport } of cluster.followers) {
    const condition = { ...transport!.condition!(), isWorking: false, isDiskFull: true };
    transport!.condition = () => condition;
  }
  cluster.network.fateOf = ({ from, to }) => (from === member.id || to === member.id ? lost : delivered);
  member.leaveRoom(0);
  for (let n = 0; n < 20; n++) cluster.put(member, `k${n}`, 'v'.repeat(4_000));
  await cluster.run(5_000);
  return { cluster, member };
}

describe('the alarm of a full disk that could not be proposed', () => {
  it('is raised later, while there is no room', async () => {
    const { cluster } = await fullAndAlone();
    await cluster.run(10_000);
    cluster.network.fateOf = undefined;
    await cluster.until(() => alarms(cluster.leader).includes('NOSPACE'));
  });

  it('is not raised any more when there is room', async () => {
    const { cluster, member } = await fullAndAlone();
    member.leaveRoom(10_000_000);
    await cluster.run(10_000);
    cluster.network.fateOf = undefined;
    await cluster.run(20_000);
    expect(alarms(cluster.leader)).toEqual([]);
    expect((await cluster.answered(cluster.put(member, 'after'))).error).toBeUndefined();
  });
});

/** A transfer from a store whose flush never ends, as on a full disk. */
function stuckTransfer() {
  const clock = new ManualClock();
  const warnings: unknown[] = [];
  const ended: (AppliedMark | undefined)[] = [];
  const stats = { noSpace: undefined as string | undefined };
  const applied = { index: 5, term: 1 };
  const backend = { applied, flushed: applied, stats, flush: () => new Promise<void>(() => {}) };
  const raft = {
    status: () => ({
      confState: { voters: [1n, 2n], learners: [], outgoing: [], learnersNext: [], autoLeave: false },
    }),
    snapshotSent: (_to: MemberId, mark: AppliedMark | undefined) => void ended.push(mark),
  };
  const silent = (): void => undefined;
  const transfer = new SnapshotTransfer({
    checks: () => ({ compare: () => Promise.resolve(), copyFor: () => expect.fail('nothing was flushed') }),
    raft: raft as unknown as RawNode,
    backend: backend as unknown as Backend,
    transport: new NoPeers(),
    disk: { makeDirectory: () => Promise.resolve() } as unknown as Disk,
    clock,
    logger: {
      debug: silent,
      info: silent,
      warn: (_text, fields) => void warnings.push(fields),
      error: silent,
    },
    logCut: { holdAfter: silent, release: silent } as unknown as LogCut,
    spoolDirectory: '/spool',
    wake: silent,
    fail: (error) => expect.fail(error.message),
  });
  return { transfer, clock, warnings, ended, stats };
}

/** Runs everything that waits only for its turn. */
function breath(): Promise<void> {
  return new Promise((resolve) => setImmediate(resolve));
}

describe('a member that cannot flush the snapshot that it is to send', () => {
  it('gives the transfer up when its disk is full, and logs the reason', async () => {
    const { transfer, clock, warnings, ended, stats } = stuckTransfer();
    transfer.send(2n);
    await breath();
    clock.advance(3_000);
    await breath();
    expect(warnings).toEqual([]);
    stats.noSpace = 'no space left for /data/db. Free some.';
    clock.advance(1_000);
    await breath();
    expect(warnings).toEqual([{ to: '2', reason: 'no space left for /data/db. Free some.' }]);
    // The member may request another snapshot, but not at once.
    expect(ended).toEqual([]);
    clock.advance(2_000);
    await breath();
    expect(ended).toEqual([undefined]);
  });
});
