import { Buffer } from 'node:buffer';
import { etcdserverpb, ProtocolError } from '@conclave/protocol';
import { beforeEach, describe, expect, it } from 'vitest';
import { ManualClock } from '../../platform/manual-clock.js';
import { TestCluster } from '../../replica/testing/test-cluster.js';
import { type TestMember } from '../../replica/testing/test-member.js';
import { EarlyRequests } from './early-requests.js';
import { type RequestCaller, type RequestStream } from '../method.js';

const {
  LeaseGrantRequest,
  LeaseGrantResponse,
  LeaseKeepAliveRequest,
  LeaseKeepAliveResponse,
  PutRequest,
  StatusRequest,
  StatusResponse,
  WatchRequest,
  WatchResponse,
} = etcdserverpb;

const requiresLeader = (): RequestCaller => ({
  token: undefined,
  requireLeader: true,
  onCancel: undefined,
});
const watchOf = (key: string): Uint8Array => {
  const value = etcdserverpb.WatchCreateRequest.fromPartial({ key: Buffer.from(key) });
  return WatchRequest.encode({ request_union: { $case: 'create_request', value } }).finish();
};

interface Opened {
  readonly requests: RequestStream;
  readonly answers: etcdserverpb.WatchResponse[];
  readonly ends: (string | undefined)[];
}

function openWatch(member: TestMember, context: RequestCaller): Opened {
  const method = member.engine!.methods.get('/etcdserverpb.Watch/Watch');
  if (method?.kind !== 'stream') throw new Error('Watch is a stream');
  const answers: etcdserverpb.WatchResponse[] = [];
  const ends: (string | undefined)[] = [];
  const requests = method.open(context, {
    send: (message) => answers.push(WatchResponse.decode(Buffer.from(message))) > 0,
    end: (error) => void ends.push(error?.reason),
    onDrain: undefined,
  });
  return { requests, answers, ends };
}

describe('before a member knows its first leader', () => {
  let cluster: TestCluster;
  let first: TestMember;
  let others: TestMember[];

  beforeEach(async () => {
    cluster = await TestCluster.found(3);
    [first, ...others] = [...cluster.members.values()];
    const granted = first.call(
      'Lease/LeaseGrant',
      LeaseGrantRequest,
      { ID: 7n, TTL: 600n },
      LeaseGrantResponse,
    );
    await cluster.answered(granted);
    for (const member of cluster.members.values()) member.kill();
    await cluster.restart(first);
  });

  const startOthers = async (): Promise<void> => {
    for (const member of others) await cluster.restart(member);
    await cluster.untilLeader();
  };

  it('a watch that requires a leader waits for one, however long, and then gets its events', async () => {
    const { requests, answers, ends } = openWatch(first, requiresLeader());
    requests.message(watchOf('a'));
    await cluster.run(60_000);
    expect([answers, ends]).toEqual([[], []]);
    await startOthers();
    await cluster.until(() => answers.length === 1);
    await cluster.answered(cluster.put(first, 'a'));
    expect(answers.map(({ created, events }) => [created, events.length])).toEqual([
      [true, 0],
      [false, 1],
    ]);
    expect(ends).toEqual([]);
  });

  it('writes, linearizable reads and keep-alives wait; requests that need no leader are answered', async () => {
    const put = cluster.put(first, 'a');
    const read = cluster.get(first, 'a');
    const keepAlive = first.open('Lease/LeaseKeepAlive', LeaseKeepAliveResponse);
    keepAlive.requests.message(LeaseKeepAliveRequest.encode({ ID: 7n }).finish());
    keepAlive.requests.halfClose();
    const local = cluster.get(first, 'a', true);
    const status = first.call('Maintenance/Status', StatusRequest, {}, StatusResponse);
    const watch = openWatch(first, { ...requiresLeader(), requireLeader: false });
    watch.requests.message(watchOf('a'));
    await cluster.run(60_000);
    expect([put.isDone, read.isDone, keepAlive.answers.length, keepAlive.ended]).toEqual([
      false,
      false,
      0,
      undefined,
    ]);
    expect([local.error, status.answer?.leader, watch.answers[0]?.created]).toEqual([undefined, 0n, true]);
    await startOthers();
    await cluster.answered(put);
    await cluster.answered(read);
    await cluster.until(() => keepAlive.ended !== undefined);
    expect([put.error, read.error, keepAlive.ended]).toEqual([undefined, undefined, '']);
    expect(keepAlive.answers.map(({ ID, TTL }) => [ID, TTL])).toEqual([[7n, 600n]]);
  });

  it('requests fail when the member stops, and leave nothing behind when their callers give up', async () => {
    const put = cluster.put(first, 'a');
    const { requests, ends } = openWatch(first, requiresLeader());
    const left = openWatch(first, requiresLeader());
    left.requests.cancel();
    requests.message(watchOf('a'));
    await first.engine!.drain();
    await cluster.run(5);
    expect([put.error, ends, left.ends]).toEqual(['Stopped', ['Stopped'], []]);
  });

  it('a leader that is lost later makes calls that require one fail at once', async () => {
    await startOthers();
    for (const member of others) member.kill();
    await cluster.until(() => first.engine!.state.leader() === 0n);
    const { ends } = openWatch(first, requiresLeader());
    await cluster.run(5);
    expect(ends).toEqual(['NoLeader']);
  });
});

describe('EarlyRequests', () => {
  it('refuses requests beyond its limit, and accepts more when others have given up', () => {
    const early = new EarlyRequests(new ManualClock());
    const value = PutRequest.encode(PutRequest.fromPartial({ value: Buffer.alloc(1 << 20) })).finish();
    const refused: (string | undefined)[] = [];
    const contexts: RequestCaller[] = [];
    const hold = (): void => {
      const context = requiresLeader();
      contexts.push(context);
      early.holdCall(
        value,
        context,
        (error) => refused.push(error?.reason),
        () => expect.unreachable(),
      );
    };
    while (refused.length === 0) hold();
    expect([refused, early.count]).toEqual([['RequestTooManyRequests'], 63]);
    contexts[0].onCancel!();
    hold();
    expect([refused.length, early.count]).toEqual([1, 63]);
    early.failAll(ProtocolError.of('Stopped'));
    expect([refused.length, early.count]).toEqual([64, 0]);
  });
});
